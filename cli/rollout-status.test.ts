import { expect, it } from 'vitest'
import type { EdgeModelResource } from '#operator/resources.ts'
import { describeRollout } from './rollout-status.ts'

const CAUSE = 'version 2 was aborted'

function linesOf(message: string, rollout: object): string[] {
  const conditions = [{ type: 'RolledOut', status: 'False', reason: 'Measuring', message }]
  const model = { metadata: { generation: 1 }, status: { observedGeneration: 1, conditions, rollout } }
  return describeRollout(model as EdgeModelResource)
    .text.split('\n  ')
    .slice(1)
}

it.each([
  { message: 'undecided: accuracy', want: [`last rejection: ${CAUSE}`] },
  { message: `${CAUSE}; 2 of 2 nodes`, want: [] },
])('shows the last rejection once: $message', ({ message, want }) => {
  expect(linesOf(message, { lastRejection: CAUSE })).toEqual(want)
})
