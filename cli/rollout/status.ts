import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import { describeGateValue } from '#crds/edge-model/gate-value.ts'
import type { EdgeModelResource } from '#operator/runtime/custom-resources.ts'

type Gate = NonNullable<NonNullable<EdgeModelStatus['rollout']>['gates']>[number]

interface RolloutReport {
  readonly text: string
  readonly outcome: 'succeeded' | 'failed' | 'running'
}

export function describeRollout({ metadata, status }: EdgeModelResource): RolloutReport {
  const find = (type: string) => status?.conditions?.find((each) => each.type === type)
  const rolledOut = find('RolledOut')
  if (
    !status ||
    !rolledOut ||
    status.observedGeneration !== metadata.generation ||
    status.rollout?.specPending
  )
    return { text: 'Waiting for the operator and the hub to observe the spec', outcome: 'running' }
  const stalled = find('Stalled')
  const shown = stalled?.status === 'True' ? stalled : rolledOut
  const details = [...describeDetails(status.rollout), ...describeRejection(status.rollout, shown.message)]
  const text = [`${shown.reason}: ${shown.message}`, ...details].join('\n  ')
  if (shown === stalled || FAILURE_REASONS.includes(shown.reason)) return { text, outcome: 'failed' }
  return { text, outcome: rolledOut.status === 'True' ? 'succeeded' : 'running' }
}

const FAILURE_REASONS = ['RolledBack', 'ProgressDeadlineExceeded', 'HubOutdated']

function describeDetails(rollout: EdgeModelStatus['rollout']): string[] {
  if (!rollout) return []
  const { step, stepNodes = [], stepNodeCount = 0, gates = [], waitingVersions } = rollout
  const nodes = stepNodes.map(({ name, state }) => `${name} (${state})`)
  if (stepNodeCount > nodes.length) nodes.push(`${stepNodeCount - nodes.length} more`)
  return [
    ...(step ? [`step ${step}: ${nodes.join(', ') || 'no nodes'}`] : []),
    ...gates.map(describeGate),
    ...(waitingVersions ? [`waiting versions: ${waitingVersions.join(', ')}`] : []),
  ]
}

function describeGate({ metric, verdict, value, count = 0, limit = 'unknown', low, high }: Gate): string {
  // `low` and `high` bound the confidence interval for the share of bad predictions.
  const range = metric === 'errorRate' ? [low, high] : [1 - high, 1 - low]
  const [lower, upper] = range.map((share) => Number(share.toFixed(6)))
  const interval = verdict === 'Undecided' && count > 0 ? ` (the true value may be ${lower} to ${upper})` : ''
  const measured = value === undefined ? 'nothing' : describeGateValue(metric, value)
  return `gate ${metric}: ${verdict}; measured ${measured} over ${count} predictions${interval}, required ${limit}`
}

function describeRejection(rollout: EdgeModelStatus['rollout'], alreadyShown: string): string[] {
  const cause = rollout?.lastRejection
  return cause === undefined || alreadyShown.includes(cause) ? [] : [`last rejection: ${cause}`]
}
