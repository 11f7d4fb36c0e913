import { expect, it } from 'vitest'
import { checkRelease, isOlderRelease, OLDEST_SUPPORTED_RELEASE, RELEASE } from './releases.ts'

it.each([
  ['0.5.0', '0.6.0', true],
  ['0.6.0', '0.6.0', false],
  ['0.6.1', '0.6.0', false],
  ['0.9.0', '0.10.0', true],
  ['0.10.0', '0.9.0', false],
  ['1.0.0', '0.99.9', false],
  ['0.7.0-rc.1', '0.7.0', false],
  ['', '0.1.0', true],
  ['dev', '0.1.0', true],
])('says whether %j is older than %s: %s', (release, other, expected) => {
  expect(isOlderRelease(release, other)).toBe(expected)
})

it.each([OLDEST_SUPPORTED_RELEASE, RELEASE, '99.0.0'])('gives work to release %s', (release) => {
  expect(checkRelease('agent', release)).toBeUndefined()
})

it.each([
  [
    '0.5.0',
    undefined,
    `runs release 0.5.0, but release ${RELEASE} needs ${OLDEST_SUPPORTED_RELEASE} or newer`,
  ],
  ['0.6.0', { field: 'spec.x', release: '0.7.0' }, 'runs release 0.6.0, but spec.x needs 0.7.0 or newer'],
  ['<script>', undefined, 'runs an unknown release, but'],
])('names the program, the release %j, the need %j and the remedy', (release, need, text) => {
  const { reason, message } = checkRelease('edge controller', release, need) ?? {}
  expect(reason).toBe('ReleaseTooOld')
  expect(message).toContain(`the edge controller ${text}`)
  expect(message).toContain('delete its pod')
})
