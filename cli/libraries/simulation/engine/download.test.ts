import { expect, it } from 'vitest'
import { TrainAssignment } from '#federation/wire/generated/tributary.ts'
import { planDownload } from './download.ts'

const blob = (digest: string, size: number) => ({ digest, size })
const assignment = TrainAssignment.fromPartial({
  graphs: { manifest: blob('m', 1), trainingStep: blob('t', 20), evaluation: blob('e', 300) },
  parameters: blob('p3', 4000),
  deltas: [
    { baseDigest: 'p2', blob: blob('d3', 50_000) },
    { baseDigest: 'p1', blob: blob('d2', 600_000) },
  ],
  serverControl: blob('c', 7_000_000),
})

it.each([
  [[], 7_004_321],
  [['m', 't', 'e', 'p3'], 7_000_000],
  [['m', 't', 'e', 'c', 'p2'], 50_000],
  [['m', 't', 'e', 'c', 'p1'], 650_000],
])('a device with cache contents %j downloads %i bytes', (held, bytes) => {
  const fetched = planDownload({ kind: 'train', value: assignment }, new Set(held))
  expect(fetched.bytes).toBe(bytes)
  expect([...fetched.cached].sort()).toEqual(['c', 'e', 'm', 'p3', 't'])
})

it('the blob named in keptParameters stays in the cache but is never downloaded', () => {
  const value = { ...assignment, keptParameters: 'p0' }
  expect(planDownload({ kind: 'train', value }, new Set(['p0'])).cached).toContain('p0')
  expect(planDownload({ kind: 'train', value }, new Set(['p1'])).cached).not.toContain('p0')
})
