// Computes an EdgeModel's conditions and phase from the hub's state and the state of the agent pods.
import { MAX_LISTED } from '#crds/problems/nodes/groups.ts'
import { listNodeReasons } from '#crds/problems/nodes/reasons.ts'
import { ModelState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { RECOVERY_REASONS } from '#crds/edge-model/recovery.ts'
import { findReason, modelProblem } from '#crds/problems/problems.ts'
import type { ConditionInput, ConditionState } from '../runtime/conditions.ts'
import { hubUnreachable, buildKstatusConditions } from '../runtime/conditions.ts'
import type { Observation } from './types.ts'
import { buildPublishedConditions } from './export.ts'
import { evaluateRecovery } from './recovery.ts'
import { type AgentIssue, type AgentSummary, BENIGN_REASONS, listAgentIssues } from './agent-summary.ts'
import { buildGateConditions, evaluateStagedRollout, getStagedRollout } from './staged-rollout.ts'
import { evaluateBlockedStep, hasWeightsOnly, needsPredictions } from './weights-only.ts'

const OFFLINE_REASONS = listNodeReasons('Offline')

export function buildConditions(observed: Observation, rollout: AgentSummary | undefined): ConditionInput[] {
  const recovery = evaluateRecovery(observed)
  const admitted = recovery ?? evaluateAdmitted(observed)
  const rolledOut = recovery ?? evaluateRolledOut(observed, rollout)
  const ready =
    admitted.status === 'True' ? appendUnlistedCounts(evaluateReady(rolledOut, rollout), rollout) : admitted
  return [
    { ...noteUntrained(ready, rollout), type: 'Ready' },
    { ...admitted, type: 'Admitted' },
    { ...appendUnlistedCounts(rolledOut, rollout), type: 'RolledOut' },
    ...evaluateGates(observed),
    ...buildPublishedConditions(observed),
    ...buildKstatusConditions(
      ready,
      ['ModelRefused', 'VersionNotFound', 'NoPredictions', ...RECOVERY_REASONS].includes(ready.reason),
    ),
  ]
}

/** Ready stays True, because Argo CD, Flux and Helm would otherwise never apply the campaign that the model waits for. */
function noteUntrained(ready: ConditionState, rollout: AgentSummary | undefined): ConditionState {
  const { version = 0, untrained } = rollout?.latest ?? {}
  if (ready.status !== 'True' || untrained === undefined) return ready
  return { status: 'True', ...modelProblem('AwaitingTraining', version, untrained) }
}

function evaluateGates(observed: Observation): ConditionInput[] {
  const gates = getStagedRollout(observed)?.gates ?? []
  if (gates.length === 0 || !hasWeightsOnly(observed)) return buildGateConditions(gates)
  return [
    { type: 'GatesPassed', ...needsPredictions('False', 'no gate can pass: remove spec.rollout.gates') },
  ]
}

/** Counts the agents that do not fit in status.agents by reason, most frequent first. */
export function countUnlistedAgents(rollout: AgentSummary): [string, number][] {
  const counts = new Map<string, number>()
  for (const { reason } of listAgentIssues(rollout).slice(MAX_LISTED))
    counts.set(reason, (counts.get(reason) ?? 0) + 1)
  return [...counts].sort(([a, many], [b, more]) => more - many || (a < b ? -1 : 1))
}

function appendUnlistedCounts(verdict: ConditionState, rollout: AgentSummary | undefined): ConditionState {
  const counts = rollout ? countUnlistedAgents(rollout) : []
  if (counts.length === 0) return verdict
  const total = counts.reduce((sum, [, count]) => sum + count, 0)
  const reasons = counts.map(([reason, count]) => `${count} ${reason}`).join(', ')
  return { ...verdict, message: `${verdict.message}; ${total} not in status.agents: ${reasons}` }
}

function evaluateAdmitted({ hub }: Observation): ConditionState {
  if (hub.kind === 'unreachable') return hubUnreachable(hub.message)
  const { phase, reason, message } = hub.state
  switch (phase) {
    case Phase.READY:
      return { status: 'True', ...modelProblem('Admitted', hub.state.parameterCount) }
    case Phase.REFUSED:
      return { status: 'False', ...modelProblem('ModelRefused', reason, message) }
    case Phase.UNREACHABLE:
      return { status: 'False', ...modelProblem('SourceUnreachable', reason, message) }
    default:
      if (reason === 'AwaitingPush') return { status: 'False', reason, message }
      return { status: 'Unknown', reason: 'Admitting', message: 'the hub is reading the model file' }
  }
}

function evaluateRolledOut(observed: Observation, rollout: AgentSummary | undefined): ConditionState {
  const { hub, model } = observed
  if (hub.kind === 'unreachable') return hubUnreachable(hub.message)
  if (!rollout?.latest)
    return { status: 'False', reason: 'Admitting', message: 'no version has been published yet' }
  if (!model.spec.serving) return { status: 'True', ...modelProblem('NotServed') }
  const staged = getStagedRollout(observed)
  if (staged) return evaluateBlockedStep(observed, staged) ?? evaluateStagedRollout(staged)
  return evaluateAgents(rollout, rollout.latest.version)
}

function evaluateAgents({ behind, serving }: AgentSummary, version: number): ConditionState {
  const count =
    serving.length === 0
      ? `spec.serving selects no node, so no agent serves version ${version}`
      : `${serving.length - behind.length} of ${serving.length} agents have loaded version ${version}`
  if (behind.length === 0) return { status: 'True', reason: 'AllAgentsUpdated', message: count }
  const hasOnlyReasons = (reasons: string[]) => behind.every((agent) => reasons.includes(agent.reason))
  if (hasOnlyReasons(OFFLINE_REASONS)) return { status: 'False', ...modelProblem('NodesNotReady', count) }
  if (hasOnlyReasons([...OFFLINE_REASONS, 'NotConnected']))
    return { status: 'False', ...modelProblem('AgentsNotConnected', count) }
  if (hasOnlyReasons([...BENIGN_REASONS, 'NoAgent']))
    return { status: 'False', reason: 'RollingOut', message: count }
  return { status: 'False', ...modelProblem('AgentsFailing', count) }
}

/** Ignores offline nodes. Returns Unknown if an agent on a Ready node is disconnected, as it may have crashed. */
function evaluateReady(condition: ConditionState, rollout: AgentSummary | undefined): ConditionState {
  // After a rollback the fleet serves the previous version, so the model is Ready.
  const rolledOut: ConditionState =
    condition.reason === 'RolledBack' ? { ...condition, status: 'True' } : condition
  if (rolledOut.status !== 'True' || !rollout) return rolledOut
  const { disconnected, serving, updated, latest, behind } = rollout
  const count = `${updated} of ${serving.length} agents serve version ${latest?.version ?? 0}`
  const has = (matches: (reason: string) => boolean) =>
    disconnected.some(({ reason }: AgentIssue) => matches(reason))
  if (has((reason) => ![...OFFLINE_REASONS, 'NotConnected'].includes(reason)))
    return { status: 'False', ...modelProblem('AgentsFailing', count) }
  if (has((reason) => reason === 'NotConnected') || lacksAgents(rollout))
    return { status: 'Unknown', ...modelProblem('AgentsNotConnected', count) }
  // In a staged rollout, offline nodes may not have the version yet.
  if (behind.length > 0 || disconnected.length === 0) return rolledOut
  const offline = updated === 0 ? 'all nodes' : 'the other nodes'
  return { ...rolledOut, message: `${count}; ${offline} have loaded it and are offline` }
}

/** A staged rollout awaits only connected nodes, so it can end although no agent is known to serve the version. */
function lacksAgents({ updated, behind }: AgentSummary): boolean {
  return updated === 0 && behind.some(({ reason }) => reason === 'NotConnected' || reason === 'NoAgent')
}

export function derivePhase(conditions: ConditionInput[]): string {
  const ready = conditions.find((condition) => condition.type === 'Ready')
  if (ready?.reason === 'AwaitingTraining') return 'Untrained'
  if (ready?.status === 'True') return ready.reason === 'RolledBack' ? 'RolledBack' : 'Ready'
  return findReason('EdgeModel', ready?.reason ?? '')?.phase ?? 'Waiting'
}
