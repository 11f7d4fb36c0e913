import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import { describeGateValue } from '#crds/edge-model/gate-value.ts'
import type { EdgeModelResource } from '#operator/runtime/custom-resources.ts'

type Gate = NonNullable<NonNullable<EdgeModelStatus['rollout']>['gates']>[number]

interface RolloutReport {
  readonly text: string
  readonly outcome: 'succeeded' | 'failed' | 'running'
}

const SOURCE_OUTCOMES: Readonly<Record<string, RolloutReport['outcome']>> = {
  Importing: 'running',
  SourceUnreachable: 'running',
  SourceRejected: 'failed',
}

/** A finished rollout of the old version is no success while spec.source has not become a version. */
export function describeRollout(model: EdgeModelResource): RolloutReport {
  const report = describeVersions(model)
  const { conditions, versions } = model.status ?? {}
  const source = conditions?.find(({ type }) => type === 'SourceImported')
  const outcome = source && SOURCE_OUTCOMES[source.reason]
  if (!outcome) return report
  // The user is then following a version that was pushed or trained after the failure.
  const isOvertaken =
    source.status === 'False' && isLater(versions?.[0]?.createdAt, source.lastTransitionTime)
  const line = `${source.reason}: ${source.message}`
  if (report.outcome !== 'succeeded' || isOvertaken)
    return { ...report, text: `${report.text}\n  spec.source: ${line}` }
  return { text: `${line}\n  ${report.text}`, outcome }
}

/** Conditions have whole seconds. */
function isLater(time: string | undefined, other: string): boolean {
  return Date.parse(time ?? '') > Date.parse(other) + 1000
}

/** Until the hub has seen a model's first spec.rollout, the status still describes the agents without it. */
function isSpecPending({ metadata, spec, status }: EdgeModelResource, reason: string): boolean {
  if (status?.observedGeneration !== metadata.generation) return true
  return status?.rollout
    ? status.rollout.specPending === true
    : reason === 'AllAgentsUpdated' && !!spec.rollout
}

function describeVersions(model: EdgeModelResource): RolloutReport {
  const { status } = model
  const find = (type: string) => status?.conditions?.find((each) => each.type === type)
  const rolledOut = find('RolledOut')
  if (!status || !rolledOut || isSpecPending(model, rolledOut.reason))
    return { text: 'Waiting for the operator and the hub to observe the spec', outcome: 'running' }
  const stalled = find('Stalled')
  const shown = stalled?.status === 'True' ? stalled : rolledOut
  const details = [...describeDetails(status.rollout), ...describeRejection(status.rollout, shown.message)]
  const text = [`${shown.reason}: ${shown.message}`, ...details].join('\n  ')
  if (shown === stalled || FAILURE_REASONS.includes(shown.reason)) return { text, outcome: 'failed' }
  const isDone = rolledOut.status === 'True' && !(rolledOut.reason === 'AllAgentsUpdated' && hasNext(status))
  return { text, outcome: isDone ? 'succeeded' : 'running' }
}

/** Whether a new version has yet to roll out. Right after a push, AllAgentsUpdated still describes the old version. */
function hasNext({ rollout, versions }: EdgeModelStatus): boolean {
  if (!rollout) return false
  const { stableVersion = 0, refusedVersions = [], waitingVersions } = rollout
  const isNewestDecided = (versions?.[0]?.version ?? 0) <= Math.max(stableVersion, ...refusedVersions)
  return waitingVersions !== undefined || !isNewestDecided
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
