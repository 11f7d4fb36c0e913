import { expect, it } from 'vitest'
import { findCondition } from '#crds/common/find-condition.ts'
import { type DisconnectedNodes, RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { formatTimestamp } from '#operator/runtime/conditions.ts'
import { aCampaign, aHubState, aRoundState, anObservation, T0 } from '#operator/testing/builders.ts'
import { decide } from '../decide.ts'

const UNTIL_MS = T0 + 60_000
const WAITING = `waiting until ${formatTimestamp(UNTIL_MS)} for disconnected`
const UNSET = 'set spec.completion.offlineSeconds to limit such waits'

interface Case {
  phase?: Phase
  spec?: object
  report?: Partial<DisconnectedNodes>
  now?: number
}

function getStatus({ phase = Phase.COLLECTING, spec, report, now = T0 }: Case) {
  const disconnected = { nodes: ['c'], count: 1, untilUnixMs: UNTIL_MS, areNeeded: false, ...report }
  const hub = aHubState({ current: aRoundState({ phase }), disconnected })
  return decide(anObservation({ campaign: aCampaign(spec), hub, now })).status
}

const getReady = (each: Case) => findCondition({ status: getStatus(each) }, 'Ready')

it.each<[string, Case, string]>([
  ['updates', {}, `node c; ${UNSET}`],
  ['the survey', { phase: Phase.SURVEYING }, `node c; ${UNSET}`],
  ['the evaluation', { phase: Phase.EVALUATING }, `node c; ${UNSET}`],
  [
    'updates, with the field',
    { spec: { completion: { minUpdates: 2, offlineSeconds: 45 } } },
    'node c; spec.completion.offlineSeconds is 45',
  ],
  [
    'updates that the quorum needs',
    { report: { nodes: ['b', 'c'], count: 2, areNeeded: true } },
    'nodes b, c; the quorum is out of reach otherwise, so spec.completion.offlineSeconds does not apply',
  ],
  [
    'many updates',
    { report: { nodes: ['a', 'b', 'c', 'd'], count: 40 } },
    `nodes a, b, c and 37 more; ${UNSET}`,
  ],
])('names the disconnected nodes while a round waits for %s', (_, each, ending) => {
  const ready = getReady(each)
  expect(ready).toMatchObject({ status: 'True', reason: 'RoundRunning' })
  expect(ready?.message).toContain(`; ${WAITING} ${ending}`)
})

it('keeps the message and its details while the wait lasts, and drops both at its end', () => {
  const [first, later, ended] = [T0, UNTIL_MS - 1, UNTIL_MS].map((now) => getReady({ now }))
  expect(first?.details).toEqual({
    disconnected: { nodes: ['c'], count: 1, until: formatTimestamp(UNTIL_MS), areNeeded: false },
  })
  expect(later).toMatchObject({ message: first?.message, details: first?.details })
  expect(ended?.message).not.toContain('disconnected')
  expect(ended?.details).toBeUndefined()
})
