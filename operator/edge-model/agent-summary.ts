// Uses the reported digests to determine which agents serve the target version, and explains why the others do not.
// Agents keep serving without the cloud, so a disconnected agent may or may not be serving.
import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import { HOLD_LABEL } from '#crds/common/names.ts'
import type { AgentState, ModelState, ModelVersion } from '#federation/wire/generated/tributary.ts'
import { KEYS_CHANGED } from '../runtime/changed-keys.ts'
import { formatTimestamp, truncate } from '../runtime/conditions.ts'
import type { AgentPods } from '../runtime/system-pods.ts'
import { nodesByName } from '../runtime/nodes.ts'
import type { NodeView, PodView } from '../runtime/types.ts'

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
}

/** Wait this long before reporting a disconnected agent, so that a hub or node has time to restart. */
const DISCONNECT_GRACE_MS = 120_000

export function summarizeAgents(
  state: ModelState,
  { versions, serving, heldByLabel }: RolloutTarget,
  context: AgentContext,
): AgentSummary {
  const [latest] = versions
  const agents = new Map(state.agents.map((agent) => [agent.node, agent]))
  const behind: AgentIssue[] = []
  const disconnected: AgentIssue[] = []
  const byLabel = new Set(heldByLabel)
  let [updated, held] = [0, 0]
  for (const node of serving) {
    const agent = agents.get(node.name)
    if (agent?.heldSinceUnixMs || byLabel.has(node.name)) held++
    const cause =
      latest &&
      diagnoseAgent({ node, agent, latest, versions, ...context, hasHoldLabel: byLabel.has(node.name) })
    if (!cause) {
      if (hasLoaded(agent, latest)) updated++
      continue
    }
    const message = truncate(cause.message, 512)
    const issue = { node: node.name, version: agent?.version ?? 0, reason: cause.reason, message }
    if (hasLoaded(agent, latest)) disconnected.push(issue)
    else behind.push(issue)
  }
  return { latest, serving, updated, behind, disconnected, held }
}

/** Whether any disconnected agent is still within its grace period. If so, a later reconcile is needed. */
export function hasAgentInGracePeriod(
  state: ModelState,
  nodes: readonly NodeView[],
  { now }: AgentContext,
): boolean {
  const byName = nodesByName(nodes)
  return state.agents.some(
    (agent) => !agent.connected && !isPastGracePeriod(agent, byName.get(agent.node), now),
  )
}

interface AgentInput extends AgentContext {
  node: NodeView
  agent: AgentState | undefined
  latest: ModelVersion
  versions: readonly ModelVersion[]
  hasHoldLabel: boolean
}

interface Cause {
  reason: string
  message: string
}

function diagnoseAgent(input: AgentInput): Cause | undefined {
  const { node, agent, agentPods } = input
  // Kubernetes may mark a node as not Ready while its agent is still connected to the hub.
  if (node.ready !== 'True' && !agent?.connected) return diagnoseOfflineNode(node, agent)
  const pod = agentPods.serving.get(node.name)
  if (pod) return { reason: pod.reason, message: `agent pod ${pod.name} is not running: ${pod.message}` }
  const fetcher = agentPods.fetching.get(node.name)
  // This fetcher will never reconnect, so it gets no grace period.
  if (fetcher?.reason === KEYS_CHANGED && !agent?.connected) return fetcher
  return diagnoseConnection(input, fetcher)
}

function diagnoseConnection(input: AgentInput, fetcher: PodView | undefined): Cause | undefined {
  const { node, agent, latest, now } = input
  const fetcherNote = fetcher ? `; fetcher pod ${fetcher.name} is not running: ${fetcher.reason}` : ''
  if (!agent) return { reason: 'NoAgent', message: `no agent has reported from this node${fetcherNote}` }
  if (isPastGracePeriod(agent, node, now)) {
    const since = formatTimestamp(agent.silentSinceUnixMs)
    return {
      reason: 'NotConnected',
      message: `the agent has been disconnected from the hub since ${since}${fetcherNote || formatLastReport(agent, latest)}`,
    }
  }
  return hasLoaded(agent, latest) ? undefined : diagnoseVersion(input, agent)
}

/** Explains why a connected agent lacks the target version. Undefined if the agent's version is allowed. */
function diagnoseVersion(
  { latest, versions, hasHoldLabel }: AgentInput,
  agent: AgentState,
): Cause | undefined {
  if (agent.failureReason !== '' && agent.failedVersion === latest.version)
    return { reason: agent.failureReason, message: agent.failureMessage }
  if (agent.heldSinceUnixMs)
    return {
      reason: 'Held',
      message: `held by a local override since ${formatTimestamp(agent.heldSinceUnixMs)}; serving version ${agent.version}`,
    }
  if (hasHoldLabel)
    return { reason: 'Held', message: `held by the label ${HOLD_LABEL}; serving version ${agent.version}` }
  if (versions.some((version) => hasLoaded(agent, version))) return undefined
  return {
    reason: 'NotLoadedYet',
    message: `has loaded version ${agent.version}; waiting for version ${latest.version}`,
  }
}

function diagnoseOfflineNode(node: NodeView, agent: AgentState | undefined): Cause {
  const lastServed = agent?.version ? `; last seen serving version ${agent.version}` : ''
  return node.ready === 'Unknown'
    ? {
        reason: 'NodeUnreachable',
        message: `the node has been unreachable since ${node.readySince}${lastServed}`,
      }
    : { reason: 'NodeNotReady', message: `the node has not been Ready since ${node.readySince}${lastServed}` }
}

function formatLastReport(agent: AgentState, latest: ModelVersion): string {
  if (agent.failureReason !== '' && agent.failedVersion === latest.version)
    return `; last reported ${agent.failureReason}: ${agent.failureMessage}`
  return agent.version > 0 ? `; last seen serving version ${agent.version}` : ''
}

function hasLoaded(agent: AgentState | undefined, latest: ModelVersion | undefined): boolean {
  if (!agent || agent.version !== latest?.version) return false
  // The hub lists only the newest versions, so the digest of an older pinned version is unknown.
  return latest.digest === '' || agent.digest === latest.digest
}

/** An older hub does not report the disconnect time; silentSinceUnixMs is then 0. */
function isPastGracePeriod(
  { connected, silentSinceUnixMs }: AgentState,
  node: NodeView | undefined,
  now: number,
): boolean {
  const isExpired = !connected && silentSinceUnixMs > 0 && now - silentSinceUnixMs >= DISCONNECT_GRACE_MS
  // Use the absolute difference, because the node's clock may be far ahead.
  const hasNodeJustReturned = (): boolean =>
    Math.abs(now - Date.parse(node?.readySince ?? '')) < DISCONNECT_GRACE_MS
  return isExpired && !hasNodeJustReturned()
}
