// Lists which node serves which version of a model.
import { classifyVersion } from '#crds/problems/nodes/classify.ts'
import { toApiCause } from '#crds/problems/nodes/describe.ts'
import { MODEL_STATES, type ModelNode, type ModelNodePage } from '#federation/wire/node-pages.ts'
import type { NodeFacts } from '#federation/wire/node-roster.ts'
import { type AgentView, hasDrifted } from '../../../fleet/agent-states.ts'
import type { Model } from '../../../models/stored-model.ts'
import type { NodeTarget } from '../../../rollout/target.ts'
import { integer, parseParameters } from '../parameters.ts'
import {
  type Connection,
  diagnoseConnection,
  indexRoster,
  type Listing,
  type NodesRequest,
} from './connection.ts'
import { buildPage, CommonQuery, formatTime, type NodeEntry, type ListedState, stateFilter } from './page.ts'

const MAX_VERSIONS = 50
const Parameters = CommonQuery.extend({ state: stateFilter(MODEL_STATES), version: integer.optional() })

interface Entry extends NodeEntry {
  readonly agent: AgentView
  readonly target: NodeTarget | undefined
  readonly drifted: boolean
}

export function listModelNodes(model: Model, { uid, roster, nowMs }: NodesRequest): Listing<ModelNodePage> {
  const held = new Set(model.plan.rollout?.heldNodes)
  const toEntry = ([name, facts]: [string, NodeFacts]): Entry => {
    const agent = model.agents.of(name)
    const target = model.isActive ? model.getTarget(name) : undefined
    const drifted = hasDrifted(agent.details?.drift, model.plan.driftLimit)
    const { state, reason, message }: ListedState =
      diagnoseConnection('the agent', facts, getConnection(agent), nowMs) ??
      diagnoseVersion({ agent, target, drifted }, held.has(name))
    return { name, zone: facts.zone, state, reason, message, agent, target, drifted }
  }
  const entries = [...indexRoster(roster)].map(toEntry)
  const versions = [...Map.groupBy(entries, getVersion)].sort(([one], [other]) => other - one)
  const omitted = versions.length - MAX_VERSIONS
  const header = {
    uid,
    time: new Date(nowMs).toISOString(),
    notes: [...roster.notes, ...(omitted > 0 ? [`the totals omit the ${omitted} oldest versions`] : [])],
    versions: versions.slice(0, MAX_VERSIONS).map(([version, { length }]) => ({ version, nodes: length })),
    drifted: entries.filter(({ drifted }) => drifted).length,
  }
  return {
    nodes: entries.length,
    getPage: (parameters) => {
      const query = parseParameters(Parameters, parameters)
      const page = buildPage(entries, query, {
        states: MODEL_STATES,
        matches: (entry) => query.version === undefined || getVersion(entry) === query.version,
        describe: (entry) => describe(entry, nowMs),
      })
      return { ...header, ...page }
    },
  }
}

const getVersion = ({ agent }: Entry): number => agent.record?.version ?? 0

/** `silentSinceMs` of an unseen agent is only the hub's start. */
function getConnection({ isConnected, isUnseen, silentSinceMs = 0, record }: AgentView): Connection {
  return { isConnected, lastSeenMs: Math.max(isUnseen ? 0 : silentSinceMs, record?.lastReportMs ?? 0) }
}

function diagnoseVersion(
  { agent, target, drifted }: Pick<Entry, 'agent' | 'target' | 'drifted'>,
  hasHoldLabel: boolean,
): ListedState {
  const { version = 0, digest, failureReason: reason, failureMessage: message = '' } = agent.record ?? {}
  const targetVersion = target?.version.version
  const isAllowed = version === targetVersion && digest === target?.version.digest
  const failure = reason && !isAllowed ? { reason, message } : undefined
  const isPrepared = agent.details?.preparedVersion === targetVersion
  const hold = { isOverridden: Boolean(agent.details?.heldSinceUnixMs), hasHoldLabel }
  const problem = classifyVersion({ version, targetVersion, isAllowed, isPrepared, failure, ...hold })
  if (!problem) return { state: 'Serving', ...findWarning(agent, drifted) }
  return toApiCause(failure ? 'Failed' : problem.reason === 'Held' ? 'Held' : 'Pending', problem)
}

function findWarning({ record }: AgentView, drifted: boolean): Pick<ListedState, 'reason' | 'message'> {
  if (record?.failureReason) return { reason: record.failureReason, message: record.failureMessage }
  if (record?.personal?.reason) return { reason: record.personal.reason, message: record.personal.message }
  if (!drifted) return {}
  return { reason: 'Drifted', message: "the predictions differ from those of the version's first period" }
}

function describe({ agent, target, drifted, ...entry }: Entry, nowMs: number): ModelNode {
  const { drift, preparedVersion } = agent.details ?? {}
  // An agent shadows the version that it has prepared, if its step says so.
  const isShadow = !!target?.handling?.shadowPercent && preparedVersion === target.version.version
  return {
    ...entry,
    connected: agent.isConnected,
    lastContact: formatTime(getConnection(agent).lastSeenMs, nowMs),
    desiredVersion: target?.version.version,
    ...describeLoaded(agent, nowMs),
    ...(preparedVersion && (isShadow ? { shadowVersion: preparedVersion } : { preparedVersion })),
    ...(drift !== undefined && { drift: { index: drift, drifted } }),
  }
}

function describeLoaded({ record }: AgentView, nowMs: number): Partial<ModelNode> {
  if (!record) return {}
  const { version, sinceMs, failureReason, failedVersion, personal } = record
  return {
    ...(version > 0 && { version, since: formatTime(sinceMs, nowMs) }),
    ...(failureReason !== '' && { failedVersion }),
    ...(personal?.round && { personalRound: personal.round }),
  }
}
