import { expect, it } from 'vitest'
import { aCampaign, aHubState, aRoundState, T0 } from '#operator/testing/builders.ts'
import { fleet, reconciled } from '../testing/objects.ts'
import { diagnose } from './diagnose.ts'

const UNTIL_MS = T0 + 100_000
const NODES_GUARANTEE = {
  aggregation: { clipping: { type: 'Adaptive' } },
  privacy: { guarantee: { type: 'Nodes', epsilon: 8, delta: 1e-6, maxRounds: 3 } },
}

function findWait(now: number, spec: object = {}, areNeeded = false) {
  const disconnected = { nodes: ['c'], count: 1, untilUnixMs: UNTIL_MS, areNeeded }
  const waiting = reconciled({ hub: aHubState({ current: aRoundState(), disconnected }) })
  const campaigns = [{ ...waiting, spec: aCampaign(spec).spec }]
  return diagnose(fleet({ campaigns, now })).find(({ reason }) => reason === 'NodesDisconnected')
}

it.each([
  { spec: {}, next: 'offline for 60 s' },
  {
    spec: { completion: { offlineSeconds: 604800 } },
    next: 'set spec.completion.offlineSeconds, for example to 60',
  },
  { spec: { completion: { offlineSeconds: 90 } }, next: 'offline for 90 s (spec.completion.offlineSeconds)' },
  { spec: NODES_GUARANTEE, next: 'A Nodes guarantee does not allow spec.completion.offlineSeconds' },
  { spec: {}, areNeeded: true, next: 'lower spec.completion.minUpdates' },
])('gives the node and the time left, and advises: $next', ({ spec, areNeeded, next }) => {
  expect(findWait(T0 + 20_000, spec, areNeeded)).toMatchObject({
    severity: 'Info',
    cause: 'The round waits up to 1 min 20 s more for disconnected node c.',
    next: expect.stringContaining(next) as string,
  })
})

it('does not report a wait that has ended since the status was written', () => {
  expect(findWait(UNTIL_MS)).toBeUndefined()
})
