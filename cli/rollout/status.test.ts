import { expect, it } from 'vitest'
import type { EdgeModelResource } from '#operator/runtime/custom-resources.ts'
import { describeRollout } from './status.ts'

const CAUSE = 'version 2 was aborted'

function getDetailLines(message: string, rollout: object): string[] {
  const conditions = [{ type: 'RolledOut', status: 'False', reason: 'Measuring', message }]
  const model = { metadata: { generation: 1 }, status: { observedGeneration: 1, conditions, rollout } }
  return describeRollout(model as EdgeModelResource)
    .text.split('\n  ')
    .slice(1)
}

it.each([
  { message: 'undecided: accuracy', want: [`last rejection: ${CAUSE}`] },
  { message: `${CAUSE}; 2 of 2 nodes`, want: [] },
])('shows the last rejection only once (condition message: $message)', ({ message, want }) => {
  expect(getDetailLines(message, { lastRejection: CAUSE })).toEqual(want)
})

it.each([
  { metric: 'accuracy', verdict: 'Undecided', value: 0.79, range: ' (the true value may be 0.75 to 0.82)' },
  { metric: 'errorRate', verdict: 'Undecided', value: 0.21, range: ' (the true value may be 0.18 to 0.25)' },
  { metric: 'accuracy', verdict: 'Passed', value: 0.79, range: '' },
])(
  'shows a confidence interval only for an undecided gate (metric $metric, verdict $verdict)',
  ({ range, ...gate }) => {
    expect(
      getDetailLines('', { gates: [{ ...gate, low: 0.18, high: 0.25, count: 1880, limit: 'the limit' }] }),
    ).toEqual([
      `gate ${gate.metric}: ${gate.verdict}; measured ${gate.value} over 1880 predictions${range}, required the limit`,
    ])
  },
)

it('shows the value of a latency gate as a fraction of requests, not as seconds', () => {
  const gate = { metric: 'latencyP95Seconds', verdict: 'Failed', value: 0, low: 0.7, high: 1, count: 8 }
  expect(getDetailLines('', { gates: [gate] })[0]).toContain(
    'measured a share of 0 within the limit over 8 predictions',
  )
})

it.each([
  { reason: 'Imported', status: 'True', createdAt: '2026-01-01T00:00:00Z', outcome: 'succeeded' },
  { reason: 'Importing', status: 'Unknown', createdAt: '2026-01-01T00:00:00Z', outcome: 'running' },
  { reason: 'SourceUnreachable', status: 'False', createdAt: '2026-01-01T00:00:00Z', outcome: 'running' },
  { reason: 'SourceRejected', status: 'False', createdAt: '2026-01-01T00:00:00Z', outcome: 'failed' },
  { reason: 'SourceRejected', status: 'False', createdAt: '2026-03-01T00:00:00Z', outcome: 'succeeded' },
])(
  'is $outcome with $reason in February and a version from $createdAt',
  ({ createdAt, outcome, ...source }) => {
    const conditions = [
      { type: 'RolledOut', status: 'True', reason: 'AllAgentsUpdated', message: '' },
      { type: 'SourceImported', ...source, message: 'the cause', lastTransitionTime: '2026-02-01T00:00:00Z' },
    ]
    const status = { observedGeneration: 1, conditions, versions: [{ createdAt }] }
    const report = describeRollout({ metadata: { generation: 1 }, spec: {}, status } as EdgeModelResource)
    expect([report.outcome, report.text.includes('the cause')]).toEqual([outcome, source.status !== 'True'])
  },
)

it.each([
  { spec: {}, outcome: 'succeeded' },
  { spec: { rollout: { version: 1 } }, outcome: 'running' },
])('waits until the hub has reported on the rollout of $spec', ({ spec, outcome }) => {
  const conditions = [{ type: 'RolledOut', status: 'True', reason: 'AllAgentsUpdated', message: '' }]
  const model = { metadata: { generation: 2 }, spec, status: { observedGeneration: 2, conditions } }
  expect(describeRollout(model as EdgeModelResource).outcome).toBe(outcome)
})

it.each([
  { reason: 'AllAgentsUpdated', rollout: { stableVersion: 9 }, outcome: 'succeeded' },
  { reason: 'AllAgentsUpdated', rollout: { stableVersion: 8, waitingVersions: [9] }, outcome: 'running' },
  { reason: 'AllAgentsUpdated', rollout: { stableVersion: 8 }, outcome: 'running' },
  { reason: 'AllAgentsUpdated', rollout: { stableVersion: 8, refusedVersions: [9] }, outcome: 'succeeded' },
  { reason: 'Pinned', rollout: { stableVersion: 8, waitingVersions: [9] }, outcome: 'succeeded' },
])('is $outcome with $reason and $rollout after version 9 was pushed', ({ reason, rollout, outcome }) => {
  const conditions = [{ type: 'RolledOut', status: 'True', reason, message: '' }]
  const status: object = { observedGeneration: 1, conditions, rollout, versions: [{ version: 9 }] }
  const model = { metadata: { generation: 1 }, status } as EdgeModelResource
  expect(describeRollout(model).outcome).toBe(outcome)
})
