// The conditions of an EdgeModel, and its phase: said of what the hub answers alone, but for agents that Kubernetes knows not to run. Pure.
import { ModelState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { RECOVERY_REASONS } from '#crds/recovery.ts'
import type { ConditionFacts, Verdict } from '#operator/conditions.ts'
import { hubUnreachable, waitingFacts } from '#operator/conditions.ts'
import type { Observation } from './decision.ts'
import { publishedFact } from './published.ts'
import { recoveryVerdict } from './recovery.ts'
import type { Attention, Rollout } from './rollout.ts'
import { gatesFact, isOutdated, stagedFact, stagedOf } from './staged.ts'

/** Entries in status.agents at most. */
export const MAXIMUM_AGENTS = 50

const OFFLINE = ['NodeNotReady', 'NodeUnreachable']

/** Reasons of agents that pass by themselves. */
export const NO_WARNING = [...OFFLINE, 'NotLoadedYet', 'NotConnected', 'Held']

export function conditionFacts(seen: Observation, rollout: Rollout | undefined): ConditionFacts[] {
  const recovery = recoveryVerdict(seen)
  const admitted = recovery ?? admittedFact(seen)
  const rolledOut = recovery ?? rolledOutFact(seen, rollout)
  const ready = admitted.status === 'True' ? withUnlisted(readyFact(rolledOut, rollout), rollout) : admitted
  return [
    { ...ready, type: 'Ready' },
    { ...admitted, type: 'Admitted' },
    { ...withUnlisted(rolledOut, rollout), type: 'RolledOut' },
    ...gatesFact(stagedOf(seen)?.gates ?? []),
    ...publishedFact(seen),
    ...waitingFacts(ready, ['ModelRefused', 'VersionNotFound', ...RECOVERY_REASONS].includes(ready.reason)),
  ]
}

/** Counts by their reason the agents that status.agents has no room for. */
function withUnlisted(verdict: Verdict, rollout: Rollout | undefined): Verdict {
  const unlisted = rollout ? [...rollout.behind, ...rollout.silent].slice(MAXIMUM_AGENTS) : []
  if (unlisted.length === 0) return verdict
  const counts = new Map<string, number>()
  for (const { reason } of unlisted) counts.set(reason, (counts.get(reason) ?? 0) + 1)
  const most = [...counts].sort(([a, many], [b, more]) => more - many || (a < b ? -1 : 1))
  const reasons = most.map(([reason, count]) => `${count} ${reason}`).join(', ')
  return { ...verdict, message: `${verdict.message}; ${unlisted.length} not in status.agents: ${reasons}` }
}

function admittedFact({ hub }: Observation): Verdict {
  if (hub.kind === 'unreachable') return hubUnreachable(hub.message)
  const { phase, reason, message } = hub.state
  switch (phase) {
    case Phase.READY:
      return {
        status: 'True',
        reason: 'Admitted',
        message: `the model has ${hub.state.parameterCount} parameters that train`,
      }
    case Phase.REFUSED:
      return { status: 'False', reason: 'ModelRefused', message: `${reason}: ${message}` }
    case Phase.UNREACHABLE:
      return {
        status: 'False',
        reason: 'SourceUnreachable',
        message: `${reason}: ${message}; the hub tries again`,
      }
    default:
      return { status: 'Unknown', reason: 'Admitting', message: 'the hub is reading the file' }
  }
}

function rolledOutFact(seen: Observation, rollout: Rollout | undefined): Verdict {
  const { hub, model } = seen
  if (hub.kind === 'unreachable') return hubUnreachable(hub.message)
  if (!rollout?.latest) return { status: 'False', reason: 'Admitting', message: 'there is no version yet' }
  if (!model.spec.serving) return { status: 'True', reason: 'NotServed', message: 'spec.serving is absent' }
  const staged = stagedOf(seen)
  if (staged) return stagedFact(staged)
  if (isOutdated(seen)) return HUB_OUTDATED
  const { behind, serving, latest } = rollout
  const count = `${serving.length - behind.length} of ${serving.length} agents have loaded version ${latest.version}`
  if (behind.length === 0) return { status: 'True', reason: 'AllAgentsUpdated', message: count }
  const waitingOnly = (reasons: string[]) => behind.every((agent) => reasons.includes(agent.reason))
  if (waitingOnly(OFFLINE))
    return { status: 'False', reason: 'NodesNotReady', message: `${count}; the others' nodes are not Ready` }
  if (waitingOnly([...OFFLINE, 'NotConnected']))
    return { status: 'False', reason: 'AgentsNotConnected', message: `${count}; ${UNHEARD}` }
  if (waitingOnly([...NO_WARNING, 'NoAgent']))
    return { status: 'False', reason: 'RollingOut', message: count }
  return {
    status: 'False',
    reason: 'AgentsFailing',
    message: `${count}; status.agents says why others have not`,
  }
}

const HUB_OUTDATED: Verdict = {
  status: 'Unknown',
  reason: 'HubOutdated',
  message:
    'the hub is of an older release that does not know spec.rollout: upgrade it; no version is published until then',
}

const UNHEARD = 'the others are not connected to the hub, see status.agents'

/** An agent that has loaded the version serves it offline, too. But one that is silent on a Ready node may have failed: that is Unknown. */
function readyFact(fact: Verdict, rollout: Rollout | undefined): Verdict {
  // A fleet that has given a version back serves the one before.
  const rolledOut: Verdict = fact.reason === 'RolledBack' ? { ...fact, status: 'True' } : fact
  if (rolledOut.status !== 'True' || !rollout || rollout.silent.length === 0) return rolledOut
  const { silent, serving, updated, latest, behind } = rollout
  const count = `${updated} of ${serving.length} agents serve version ${latest?.version ?? 0}`
  const has = (matches: (reason: string) => boolean) =>
    silent.some(({ reason }: Attention) => matches(reason))
  if (has((reason) => ![...OFFLINE, 'NotConnected'].includes(reason)))
    return {
      status: 'False',
      reason: 'AgentsFailing',
      message: `${count}; status.agents says why others do not`,
    }
  if (has((reason) => reason === 'NotConnected'))
    return { status: 'Unknown', reason: 'AgentsNotConnected', message: `${count}; ${UNHEARD}` }
  // In steps, nodes that are offline may not have it yet.
  if (behind.length > 0) return rolledOut
  const offline = updated === 0 ? 'all nodes' : 'the other nodes'
  return { ...rolledOut, message: `${count}; ${offline} have loaded it and are offline` }
}

/** One word for people. */
export function phaseOf(facts: ConditionFacts[]): string {
  const ready = facts.find((fact) => fact.type === 'Ready')
  if (ready?.status === 'True') return ready.reason === 'RolledBack' ? 'RolledBack' : 'Ready'
  const phases: Record<string, string> = {
    ModelRefused: 'Refused',
    Admitting: 'Admitting',
    HubDataLost: 'Recovering',
    AdoptionRequired: 'Recovering',
    SourceUnreachable: 'Waiting',
    HubUnreachable: 'Waiting',
    NodesNotReady: 'RollingOut',
    RollingOut: 'RollingOut',
    Soaking: 'RollingOut',
    CanariesLost: 'RollingOut',
    NoMatchingNodes: 'RollingOut',
    Measuring: 'RollingOut',
    WaitingForWindow: 'RollingOut',
    AwaitingConfirmation: 'RollingOut',
    AwaitingPin: 'RollingOut',
    ProgressDeadlineExceeded: 'RollingOut',
    Paused: 'Paused',
    RollingBack: 'RollingBack',
    AgentsNotConnected: 'NotConnected',
    AgentsFailing: 'Degraded',
  }
  return phases[ready?.reason ?? ''] ?? 'Waiting'
}
