// Which agents serve the version that the fleet gets, and why the others do not. Pure. What counts is the digest that an agent reports as loaded. An
// agent serves on without the cloud, so a silent one may serve or not.
import type { EdgeModelStatus } from '#crds/edge-model.ts'
import { HOLD_LABEL } from '#crds/names.ts'
import type { AgentState, ModelState, ModelVersion } from '#federation/wire/generated/tributary.ts'
import { timestamp, truncate } from '#operator/conditions.ts'
import type { AgentPods } from '#operator/installation.ts'
import { nodesByName } from '#operator/nodes.ts'
import type { NodeView } from '#operator/objects.ts'

export type Attention = NonNullable<EdgeModelStatus['agents']>[number]

export interface Rollout {
  /** The version that the fleet gets: the latest one, unless spec.rollout says otherwise. */
  latest: ModelVersion | undefined
  serving: readonly NodeView[]
  /** Agents that have loaded it and are heard. */
  updated: number
  /** Those that have loaded no version that they may have. */
  behind: Attention[]
  /** Those that have loaded it, and are not heard or do not run. */
  silent: Attention[]
  /** How many keep their version, whichever it is, for their label or for somebody there. */
  held: number
}

export interface Sight {
  now: number
  agentPods: AgentPods
}

export interface Wanted {
  /** A node may have any of these; the first is the one that the fleet gets. */
  versions: readonly ModelVersion[]
  serving: readonly NodeView[]
  /** Names of nodes that a label holds. */
  labelled: readonly string[]
}

/** An agent may be disconnected for so long, as after a restart of the hub or of its node. */
const SILENCE_MS = 120_000

export function rolloutOf(state: ModelState, { versions, serving, labelled }: Wanted, sight: Sight): Rollout {
  const [latest] = versions
  const agents = new Map(state.agents.map((agent) => [agent.node, agent]))
  const behind: Attention[] = []
  const silent: Attention[] = []
  const byLabel = new Set(labelled)
  let [updated, held] = [0, 0]
  for (const node of serving) {
    const agent = agents.get(node.name)
    if (agent?.heldSinceUnixMs || byLabel.has(node.name)) held++
    const cause =
      latest &&
      causeOf({ ...{ node, agent, latest, versions, ...sight }, isLabelled: byLabel.has(node.name) })
    if (!cause) {
      if (hasLoaded(agent, latest)) updated++
      continue
    }
    const message = truncate(cause.message, 512)
    const attention = { node: node.name, version: agent?.version ?? 0, reason: cause.reason, message }
    if (hasLoaded(agent, latest)) silent.push(attention)
    else behind.push(attention)
  }
  return { latest, serving, updated, behind, silent, held }
}

/** Whether an agent is disconnected, but not yet silent: a later pass has to look again. */
export function mayFallSilent(state: ModelState, nodes: readonly NodeView[], { now }: Sight): boolean {
  const byName = nodesByName(nodes)
  return state.agents.some((agent) => !agent.connected && !isSilent(agent, byName.get(agent.node), now))
}

interface Judged extends Sight {
  node: NodeView
  agent: AgentState | undefined
  latest: ModelVersion
  versions: readonly ModelVersion[]
  isLabelled: boolean
}

interface Cause {
  reason: string
  message: string
}

function causeOf(judged: Judged): Cause | undefined {
  const { node, agent, latest, now, agentPods } = judged
  // Kubernetes may call a node lost while its agent is connected to the hub.
  if (node.ready !== 'True' && !agent?.connected) return offline(node, agent)
  const pod = agentPods.serving.get(node.name)
  if (pod) return { reason: pod.reason, message: `pod ${pod.name} of the agent does not run: ${pod.message}` }
  const fetcher = agentPods.fetching.get(node.name)
  const why = fetcher ? `; its pod ${fetcher.name} does not run: ${fetcher.reason}` : ''
  if (!agent) return { reason: 'NoAgent', message: `no agent of this node has reported${why}` }
  if (isSilent(agent, node, now)) {
    const since = timestamp(agent.silentSinceUnixMs)
    return {
      reason: 'NotConnected',
      message: `the hub has not heard the agent since ${since}${why || lastWord(agent, latest)}`,
    }
  }
  return hasLoaded(agent, latest) ? undefined : versionCause(judged, agent)
}

/** Why an agent that is heard has another version than the one that the fleet gets; undefined where it may. */
function versionCause({ latest, versions, isLabelled }: Judged, agent: AgentState): Cause | undefined {
  if (agent.failureReason !== '' && agent.failedVersion === latest.version)
    return { reason: agent.failureReason, message: agent.failureMessage }
  if (agent.heldSinceUnixMs)
    return {
      reason: 'Held',
      message: `held on the node since ${timestamp(agent.heldSinceUnixMs)}; version ${agent.version} answers`,
    }
  if (isLabelled)
    return { reason: 'Held', message: `held by the label ${HOLD_LABEL}; version ${agent.version} answers` }
  if (versions.some((version) => hasLoaded(agent, version))) return undefined
  return {
    reason: 'NotLoadedYet',
    message: `has loaded version ${agent.version}, version ${latest.version} is on its way`,
  }
}

function offline(node: NodeView, agent: AgentState | undefined): Cause {
  const answered = agent?.version ? `; version ${agent.version} answered there until then` : ''
  return node.ready === 'Unknown'
    ? {
        reason: 'NodeUnreachable',
        message: `the node has not been heard since ${node.readySince}${answered}`,
      }
    : { reason: 'NodeNotReady', message: `the node has not been Ready since ${node.readySince}${answered}` }
}

function lastWord(agent: AgentState, latest: ModelVersion): string {
  if (agent.failureReason !== '' && agent.failedVersion === latest.version)
    return `; its last word was ${agent.failureReason}: ${agent.failureMessage}`
  return agent.version > 0 ? `; version ${agent.version} answered there until then` : ''
}

function hasLoaded(agent: AgentState | undefined, latest: ModelVersion | undefined): boolean {
  if (!agent || agent.version !== latest?.version) return false
  // The hub names the newest versions alone; a pin may be older.
  return latest.digest === '' || agent.digest === latest.digest
}

/** A hub of an older release does not say since when: the time is then 0. */
function isSilent(
  { connected, silentSinceUnixMs }: AgentState,
  node: NodeView | undefined,
  now: number,
): boolean {
  const isAway = !connected && silentSinceUnixMs > 0 && now - silentSinceUnixMs >= SILENCE_MS
  // The node's clock may be far ahead.
  const isBack = (): boolean => Math.abs(now - Date.parse(node?.readySince ?? '')) < SILENCE_MS
  return isAway && !isBack()
}
