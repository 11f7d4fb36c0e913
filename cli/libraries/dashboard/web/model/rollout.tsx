// The steps of a rollout, and the gates that the candidate must pass in each.
import type { ReactNode } from 'react'
import type { Gate, Rollout as RolloutSpec } from '#crds/edge-model/rollout.ts'
import { formatCount, formatDuration, formatShare, NONE, pluralize } from '#dashboard/display/format.ts'
import type { Model } from '#insights/snapshot.ts'
import { PlainTable } from '../components/data-table.tsx'
import { Card, EmptyCard, Notes } from '../components/layout.tsx'
import { getTone, State } from '../components/state.tsx'
import { Age } from '../components/time.tsx'

type Status = Partial<NonNullable<NonNullable<Model['status']>['rollout']>>

export function Rollout({ model: { spec, status } }: { model: Model }): ReactNode {
  const { rollout } = spec
  if (!rollout)
    return (
      <EmptyCard title="Rollout">
        All serving nodes update at once. Set spec.rollout to use steps and gates.
      </EmptyCard>
    )
  const progress: Status = status?.rollout ?? {}
  const ready = status?.conditions?.find(({ type }) => type === 'Ready')
  return (
    <Card title="Rollout" description={ready?.message}>
      <ol className="steps" aria-label="Steps">
        {rollout.steps.map((_, index) => (
          <Step key={index} rollout={rollout} status={progress} index={index} />
        ))}
      </ol>
      <Gates gates={rollout.gates ?? []} results={progress.gates ?? []} />
      <Notes notes={listNotes(rollout, progress)} />
    </Card>
  )
}

function getStepState({ paused }: RolloutSpec, { step }: Status, number: number): string | undefined {
  if (step === undefined) return undefined
  const current = Number.parseInt(step, 10)
  if (number !== current) return number < current ? 'Done' : 'Pending'
  return paused ? 'Paused' : 'Running'
}

function Step({
  rollout,
  status,
  index,
}: {
  rollout: RolloutSpec
  status: Status
  index: number
}): ReactNode {
  const { nodes = 0, nodeSelector, minReadySeconds = 0, shadowPercent = 0 } = rollout.steps[index] ?? {}
  const state = getStepState(rollout, status, index + 1)
  const isCurrent = state === 'Running' || state === 'Paused'
  const size = typeof nodes === 'number' ? pluralize(nodes, 'node') : `${nodes} of the nodes`
  const terms = [
    nodeSelector && 'Only selected nodes',
    minReadySeconds > 0 ? `Soaks for ${formatDuration(minReadySeconds)}` : 'No soak time',
    shadowPercent > 0 && `Shadows ${shadowPercent}% of requests`,
  ]
  return (
    <li data-tone={getTone(state ?? '')} aria-current={isCurrent ? 'step' : undefined}>
      <div>
        <h3>{`${index + 1}. ${size}`}</h3>
        {state && <State state={state} />}
      </div>
      <p className="muted small">{terms.filter(Boolean).join(' · ')}</p>
      {isCurrent && (
        <p className="small">
          {pluralize(status.stepNodeCount ?? 0, 'node')}, started <Age time={status.stepStartedAt} />
        </p>
      )}
    </li>
  )
}

function describeLimit({ metric, atMost, atLeast, worseByAtMost }: Gate): string {
  if (metric === 'latencyP95Seconds') return `at most ${String(atMost)} s`
  if (worseByAtMost !== undefined) return `worse by at most ${formatShare(worseByAtMost)}`
  return atMost === undefined ? `at least ${formatShare(atLeast)}` : `at most ${formatShare(atMost)}`
}

function Gates({ gates, results }: { gates: Gate[]; results: NonNullable<Status['gates']> }): ReactNode {
  const rows = gates.map((gate) => ({ gate, result: results.find(({ metric }) => metric === gate.metric) }))
  return (
    <PlainTable
      label="Gates"
      rows={rows}
      rowKey={({ gate }) => gate.metric}
      columns={[
        { title: 'Gate', cell: ({ gate }) => gate.metric },
        { title: 'Verdict', cell: ({ result }) => (result ? <State state={result.verdict} /> : NONE) },
        { title: 'Limit', cell: ({ gate }) => describeLimit(gate) },
        {
          title: 'Measured',
          cell: ({ gate, result }) => {
            const isLatency = gate.metric === 'latencyP95Seconds' && result?.value !== undefined
            return formatShare(result?.value) + (isLatency ? ' within the limit' : '')
          },
        },
        {
          title: 'Bad responses (confidence interval)',
          cell: ({ result }) => (result ? `${formatShare(result.low)} to ${formatShare(result.high)}` : NONE),
        },
        { title: 'Counted', isNumeric: true, cell: ({ result }) => formatCount(result?.count) },
      ]}
    />
  )
}

function listNotes(
  { version, paused, windows = [], requireConfirmation }: RolloutSpec,
  status: Status,
): (string | false | undefined)[] {
  const { specPending, waitingVersions = [], heldNodes = 0, lastRejection, warnings = [] } = status
  return [
    specPending && 'The hub has not applied the latest change yet.',
    version !== undefined && `All nodes are pinned to v${version}, which bypasses the steps and gates.`,
    paused && 'Paused: no more nodes switch to a new version.',
    waitingVersions.length > 0 && `Queued: ${waitingVersions.map((each) => `v${each}`).join(', ')}.`,
    heldNodes > 0 && `Held at their current version: ${pluralize(heldNodes, 'node')}.`,
    ...windows.map(
      ({ schedule, timeZone, durationSeconds }) =>
        `Nodes switch within ${formatDuration(durationSeconds)} of ${schedule} (${timeZone}).`,
    ),
    requireConfirmation && 'Each node switches only after local confirmation.',
    lastRejection && `Last rejection: ${lastRejection}`,
    ...warnings,
  ]
}
