import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { toStatusCause } from '#crds/problems/nodes/describe.ts'
import * as operator from '#operator/testing/builders.ts'
import type { TrainerRecord } from '#local/pods/trainers.ts'
import {
  cannotStart,
  createCrashLoopReporter,
  formatTrainerFailures,
  omitLogPointers,
} from './trainer-failures.ts'

const dir = mkdtempSync(join(tmpdir(), 'tributary-logs-'))
afterAll(() => rmSync(dir, { recursive: true }))

function campaign(status: object = {}, minUpdates = 1): Parameters<typeof cannotStart>[0] {
  return { metadata: { name: 'c', uid: 'c' }, spec: { completion: { minUpdates } }, status } as never
}

/** Each exited process wrote `text`. */
function record(node: string, count: number, text = '', code = 1): TrainerRecord {
  const log = join(dir, node)
  writeFileSync(log, text.repeat(Math.max(1, count)))
  const exits = Array.from({ length: count }, (_, index) => ({
    code,
    output: { start: index * text.length, end: (index + 1) * text.length },
  }))
  return { campaignUid: 'c', node, log, exits }
}

const failed = ['a', 'b'].map((node) => ({ node, reason: 'TrainerFailed' }))

it.each([
  ['all have exited twice', campaign(), [2, 2], true],
  ['all have exited once', campaign(), [1, 1], false],
  ['one works and suffices', campaign(), [2, 0], false],
  ['one works and two are needed', campaign({}, 2), [2, 0], true],
  ['a round has already ended', campaign({ history: [{ round: 1 }] }), [2, 2], false],
  ['all report errors', campaign({ phase: 'Waiting', participants: failed }), [0, 0], true],
  ['only the quorum is too high', campaign({}, 3), [0, 0], false],
])('decides whether to give up if %s', (_title, round, [a = 0, b = 0], expected) => {
  expect(cannotStart(round, [record('a', a), record('b', b)])).toBe(expected)
})

it('shows the output of the last exit once for nodes that fail alike, without terminal codes', () => {
  const text = (node: string): string => `10%\r100%\n\u001B[31mno data/${node}/a.csv\u0007\n`
  const records = [record('y', 2, text('y')), record('x', 2, text('x')), record('z', 0, 'fine')]
  expect(formatTrainerFailures(campaign(), records)).toEqual([
    `\nThe trainer on x exited 2 times, last with code 1. End of ${join(dir, 'x')}:`,
    '  100%',
    '  no data/x/a.csv\\u0007',
    'The same on y.',
  ])
})

it('explains that a trainer must not end by itself', () => {
  expect(formatTrainerFailures(campaign(), [record('a', 1, '', 0)])).toEqual([
    `\nThe trainer on a exited with code 0, but it must keep asking for tasks. It wrote nothing to ${join(dir, 'a')}.`,
  ])
})

it('reports a crash loop once while the other nodes go on', () => {
  const lines: string[] = []
  const report = createCrashLoopReporter((line) => lines.push(line))
  const records = [record('a', 3, 'boom\n'), record('b', 1, 'once\n')]
  report(campaign(), records)
  report(campaign(), records)
  expect(lines.filter((line) => line.startsWith('  '))).toEqual(['  boom'])
})

it('tells a deleted log from an empty one', () => {
  const gone = record('a', 1, 'boom\n')
  rmSync(gone.log)
  expect(formatTrainerFailures(campaign(), [gone])).toEqual([
    `\nThe trainer on a exited with code 1. Its log ${gone.log} was deleted.`,
  ])
})

it.each([false, true])("omits the operator's pointer to a pod's log, previous: %s", (isPrevious) => {
  const metadata = operator.aCampaign()
  const trainerPod = { namespace: metadata.namespace, name: operator.aPod('a').name }
  const { message } = toStatusCause({ reason: 'TrainerExited', code: 'Error', isPrevious, trainerPod })
  const { namespace, name, uid } = metadata
  expect(message).toContain('kubectl logs')
  expect(omitLogPointers(message, { metadata: { namespace, name, uid } }, [{ node: 'a' }])).toBe(
    'the trainer exited (Error)',
  )
})
