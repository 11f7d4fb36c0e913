import { expect, it } from 'vitest'
import { decide } from '#operator/federated-round/decide.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { aCampaign, anObservation } from '#operator/testing/builders.ts'
import { shortenWait } from './hopeless-waits.ts'

const ATTEMPTS = 'completion.maxAttempts'

it.each([
  { failures: ['DatasetMismatch', 'DatasetUnreadable'], want: ATTEMPTS },
  { failures: ['DatasetMismatch', 'NodeUnreachable'] },
  { failures: ['DatasetMismatch', 'DatasetMismatch'], isStatic: false },
  { failures: ['TrainingDiverged', 'TrainingDiverged'], want: ATTEMPTS },
  { failures: ['TrainingDiverged', 'TrainingDiverged'], perRound: 3 },
])('with a quorum of 3 of 4 nodes, skips only retries that cannot help: %j', (given) => {
  const { failures, isStatic = true, perRound, want } = given
  const campaign = {
    spec: { completion: { minUpdates: 3 }, participants: { perRound } },
    status: {
      conditions: [{ type: 'Progressing', reason: 'RetryingRound' }],
      participants: failures.map((each) => ({ reason: each })),
    },
  } as FederatedRoundResource
  expect(shortenWait(campaign, 4, isStatic)?.field).toBe(want)
})

it('ends the wait for nodes only if the folder has too few', () => {
  const campaign = aCampaign({ completion: { minUpdates: 4 } })
  const waiting = { ...campaign, status: decide(anObservation({ campaign })).status }
  expect([3, 4].map((nodes) => shortenWait(waiting, nodes, true)?.field)).toEqual([
    'startDeadlineSeconds',
    undefined,
  ])
})
