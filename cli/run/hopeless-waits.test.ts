import { expect, it } from 'vitest'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { shortenWait } from './hopeless-waits.ts'

const ATTEMPTS = 'completion.maxAttempts'

it.each([
  { reason: 'NotEnoughNodes', nodes: 2, want: 'startDeadlineSeconds' },
  { reason: 'NotEnoughNodes', failures: ['NodeUnreachable', 'NodeUnreachable'] },
  { failures: ['DatasetMismatch', 'DatasetUnreadable'], want: ATTEMPTS },
  { failures: ['DatasetMismatch', 'NodeUnreachable'] },
  { failures: ['DatasetMismatch', 'DatasetMismatch'], isStatic: false },
  { failures: ['TrainingDiverged', 'TrainingDiverged'], want: ATTEMPTS },
  { failures: ['TrainingDiverged', 'TrainingDiverged'], perRound: 3 },
])('with a quorum of 3, shortens only a wait that cannot help: %j', (given) => {
  const { reason = 'RetryingRound', nodes = 4, failures = [], isStatic = true, perRound, want } = given
  const campaign = {
    spec: { completion: { minUpdates: 3 }, participants: { perRound } },
    status: {
      conditions: [{ type: 'Progressing', reason }],
      participants: failures.map((each) => ({ reason: each })),
    },
  } as FederatedRoundResource
  expect(shortenWait(campaign, nodes, isStatic)?.field).toBe(want)
})
