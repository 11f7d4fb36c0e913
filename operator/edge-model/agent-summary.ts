// Uses the reported digests to determine which agents serve the target version, and explains why the others do not.
// Agents keep serving without the cloud, so a disconnected agent may or may not be serving.
import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import {
  classifySilence,
  classifyReadiness,
  classifyVersion,
  hasJustStarted,
  KEYS_CHANGED,
} from '#crds/problems/nodes/classify.ts'
import { toStatusCause } from '#crds/problems/nodes/describe.ts'
import { MAX_LISTED } from '#crds/problems/nodes/groups.ts'
import type { NodeProblem } from '#crds/problems/nodes/observed.ts'
import { listNodeReasons } from '#crds/problems/nodes/reasons.ts'
import { RELEASE_TOO_OLD } from '#federation/releases.ts'
import { AgentState, type ModelState, type ModelVersion } from '#federation/wire/generated/tributary.ts'
import { formatTimestamp } from '../runtime/conditions.ts'
import type { AgentPods } from '../runtime/system-pods.ts'
import { nodesByName } from '../runtime/nodes.ts'
import type { NodeView, PodView } from '../runtime/types.ts'
import { markSite } from '../runtime/sites.ts'

export type AgentIssue = NonNullable<EdgeModelStatus['agents']>[number]

export interface AgentSummary {
  /** The target version: the latest one, unless spec.rollout selects another. */
  latest: ModelVersion | undefined
  serving: readonly NodeView[]
  /** Number of connected agents that have loaded the target version. */
  updated: number
  /** Agents that have not loaded the target version and need attention. */
  behind: AgentIssue[]
  /** Agents that have loaded the target version but are disconnected or not running. */
  disconnected: AgentIssue[]
  /** Agents that serve the target version while their replacement cannot start. They count as updated. */
  blocked: AgentIssue[]
  /** Number of nodes frozen at their current version by the hold label or a local override. */
  held: number
}

export interface AgentContext {
  now: number
  agentPods: AgentPods
}

export interface RolloutTarget {
  /** Versions that a node may serve; the first is the target version. */
  versions: readonly ModelVersion[]
  serving: readonly NodeView[]
  heldByLabel: readonly string[]
  /** Whether the node was selected so recently that the hub may not know it. A missing agent report is then normal. */
  isUnplanned?: (node: string) => boolean
}

export const BENIGN_REASONS = listNodeReasons('Benign')

/** Wait this long before reporting a disconnected agent, so that a hub or node has time to restart. */
const DISCONNECT_GRACE_MS = 120_000

export function summarizeAgents(
  state: ModelState,
  { versions, serving, heldByLabel, isUnplanned }: RolloutTarget,
  context: AgentContext,
): AgentSummary {
  const [latest] = versions
  const agents = new Map(state.agents.map((agent) => [agent.node, agent]))
  const findAgent = ({ name: node, ready }: NodeView): AgentState | undefined =>
    agents.get(node) ??
    (ready === 'True' && isUnplanned?.(node) ? AgentState.fromPartial({ node, connected: true }) : undefined)
  const behind: AgentIssue[] = []
  const disconnected: AgentIssue[] = []
  const blocked: AgentIssue[] = []
  const byLabel = new Set(heldByLabel)
  let updated = 0
  let held = 0
  for (const node of serving) {
    const agent = findAgent(node)
    if (agent?.heldSinceUnixMs || byLabel.has(node.name)) held++
    const cause =
      latest &&
      diagnoseAgent({ node, agent, latest, versions, ...context, hasHoldLabel: byLabel.has(node.name) })
    if (!cause) {
      if (hasLoaded(agent, latest)) updated++
      blocked.push(...listBlocked(node, agent, context))
      continue
    }
    const issue = {
      node: node.name,
      version: agent?.version ?? 0,
      ...toStatusCause(cause),
      ...markSite(node),
    }
    if (hasLoaded(agent, latest)) disconnected.push(issue)
    else behind.push(issue)
  }
  return { latest, serving, updated, behind, disconnected, blocked, held }
}

/** The agents that need attention, in the order of status.agents. */
export function listAgentIssues({ behind, disconnected, blocked }: AgentSummary): AgentIssue[] {
  const all = [...behind, ...disconnected, ...blocked]
  if (all.length <= MAX_LISTED) return all
  // The list will be truncated, so put failures before benign issues such as offline or loading nodes.
  const isBenign = ({ reason }: AgentIssue): number => Number(BENIGN_REASONS.includes(reason))
  return all.sort((a, b) => isBenign(a) - isBenign(b))
}

/** A fetcher reports version 0 if no server answers, so any other version shows that the old pod still serves. */
function findBlockedPod(
  node: NodeView,
  agent: AgentState | undefined,
  { agentPods }: AgentContext,
): PodView | undefined {
  return agent?.connected && agent.version > 0 ? agentPods.surging?.get(node.name) : undefined
}

function listBlocked(node: NodeView, agent: AgentState | undefined, context: AgentContext): AgentIssue[] {
  if (!agent) return []
  const agentPod = findBlockedPod(node, agent, context)
  const cause = agentPod ? { reason: 'AgentUpdateBlocked', agentPod } : findReleaseProblem(agent)
  return cause
    ? [{ node: node.name, version: agent.version, ...toStatusCause(cause), ...markSite(node) }]
    : []
}

/** Unlike other failures, it concerns every version. */
function findReleaseProblem({ failureReason: reason, failureMessage: message }: AgentState) {
  return reason === RELEASE_TOO_OLD ? { reason, message } : undefined
}

/** Whether any disconnected agent is still within its grace period. If so, a later reconcile is needed. */
export function hasAgentInGracePeriod(
  state: ModelState,
  nodes: readonly NodeView[],
  { now }: AgentContext,
): boolean {
  const byName = nodesByName(nodes)
  return state.agents.some(
    (agent) =>
      !agent.connected && classifyLink(agent, byName.get(agent.node), now)?.reason !== 'NotConnected',
  )
}

interface AgentInput extends AgentContext {
  node: NodeView
  agent: AgentState | undefined
  latest: ModelVersion
  versions: readonly ModelVersion[]
  hasHoldLabel: boolean
}

function diagnoseAgent(input: AgentInput): NodeProblem | undefined {
  const { node, agent, agentPods } = input
  // Kubernetes may mark a node as not Ready while its agent is still connected to the hub.
  if (node.ready !== 'True' && !agent?.connected) return classifyReadiness(node, agent?.version)
  const agentPod = agentPods.serving.get(node.name)
  if (agentPod && !findBlockedPod(node, agent, input)) return { reason: agentPod.reason, agentPod }
  const fetcher = agentPods.fetching.get(node.name)
  // This fetcher will never reconnect, so it gets no grace period.
  if (fetcher?.reason === KEYS_CHANGED && !agent?.connected) return fetcher
  return agent ? diagnoseReport(input, agent, fetcher) : { reason: 'NoAgent', fetcher }
}

function diagnoseReport(input: AgentInput, agent: AgentState, fetcher?: PodView): NodeProblem | undefined {
  const { node, latest, versions, hasHoldLabel, now } = input
  const { version, failureReason: reason, failureMessage: message, heldSinceUnixMs: held = 0 } = agent
  const failure =
    reason !== '' && agent.failedVersion === latest.version ? { reason, message } : findReleaseProblem(agent)
  const link = classifyLink(agent, node, now)
  if (link?.reason === 'NotConnected') {
    const since = formatTimestamp(agent.silentSinceUnixMs)
    return { ...link, lastSeen: { since, servedVersion: version, failure, fetcher } }
  }
  if (hasLoaded(agent, latest)) return undefined
  const isAllowed = versions.some((each) => hasLoaded(agent, each))
  const hold = {
    isOverridden: held !== 0,
    overriddenSince: formatTimestamp(held),
    hasHoldLabel,
    isSite: node.site !== undefined,
  }
  return classifyVersion({ version, targetVersion: latest.version, isAllowed, failure, ...hold })
}

function hasLoaded(agent: AgentState | undefined, latest: ModelVersion | undefined): boolean {
  if (!agent || agent.version !== latest?.version) return false
  // The hub lists only the newest versions, so the digest of an older pinned version is unknown.
  return latest.digest === '' || agent.digest === latest.digest
}

function classifyLink({ connected, silentSinceUnixMs }: AgentState, node: NodeView | undefined, now: number) {
  if (connected) return undefined
  const isStarting = hasJustStarted(Date.parse(node?.readySince ?? ''), now)
  const silentMs = silentSinceUnixMs > 0 ? now - silentSinceUnixMs : 0
  return classifySilence('the agent', { isStarting, silentMs, graceMs: DISCONNECT_GRACE_MS })
}
