// Describes the fleet while no version is being rolled out. Pure.
import {
  findRollback,
  type GateRecord,
  isAhead,
  isWithdrawn,
  listQueuedVersions,
  type Progress,
} from './progress.ts'
import { getInstalledVersion, RECONNECT_GRACE_MS, type FleetNode } from './step-nodes.ts'
import { formatNodes, formatSome, type Plan, type PlannerInput } from './types.ts'

const NO_NODES: ReadonlySet<string> = new Set()

export function planIdle(input: PlannerInput, progress: Progress): Plan {
  const { versions, nodes, spec } = input
  const { stable, gates = [] } = progress
  const ahead = new Set(nodes.filter((node) => isAhead(progress, getInstalledVersion(node))))
  const awaited = nodes.filter(
    (node) => node.isConnected && !ahead.has(node) && (!node.isHeld || node.version === stable),
  )
  const behind = awaited.filter(({ version }) => version !== stable)
  const isInSpec = ({ metric }: GateRecord): boolean => spec.gates.some((gate) => gate.metric === metric)
  const base = { progress, chosen: NO_NODES, gates: gates.filter(isInSpec) }
  const stranded = nodes.filter((node) => isWithdrawn(progress, getInstalledVersion(node)))
  const held = nodes.filter((node) => node.isConnected && node.isHeld && node.version !== stable)
  const prepared = nodes.filter(
    ({ isConnected, preparedVersion = 0 }) => !isConnected && isWithdrawn(progress, preparedVersion),
  )
  const count = [
    describeFleet(nodes, awaited, stable) + describeStranded(stranded),
    ...listNodes(
      'offline nodes that had downloaded a withdrawn version and may have switched to it',
      prepared,
    ),
    ...listNodes('nodes that keep a newer version', [...ahead]),
    ...listNodes('held', held),
  ].join('; ')
  const next = spec.paused ? listQueuedVersions(versions, progress).at(-1) : undefined
  const last = findRollback(progress)
  if (last) {
    const reason = isRollingBack(input, stranded, { stable, sinceMs: last.atMs })
      ? 'RollingBack'
      : 'RolledBack'
    const pause = next === undefined ? '' : `; version ${next} waits, because spec.rollout.paused is true`
    return { ...base, reason, message: `${last.message}; ${count}${pause}` }
  }
  if (next !== undefined)
    return { ...base, reason: 'Paused', message: `spec.rollout.paused is true; ${count}` }
  const isServed = nodes.length === ahead.size || nodes.some(({ version }) => version === stable)
  return { ...base, reason: getIdleReason(behind, stable, isServed), message: count }
}

/** Whether the rollback is in progress. It waits for offline and held nodes only until one node has rolled back. */
function isRollingBack(
  { nodes, nowMs }: PlannerInput,
  stranded: readonly FleetNode[],
  { stable, sinceMs }: { stable: number; sinceMs: number },
): boolean {
  // Wait for reconnecting nodes only if the rollback is recent. Otherwise a hub restart would reopen an old rollback.
  const isRecent = nowMs - sinceMs < RECONNECT_GRACE_MS
  if (stranded.some((node) => !node.isHeld && (node.isConnected || (node.isExpected && isRecent))))
    return true
  const seen = nodes.filter(({ isConnected, lastReportMs }) => isConnected || lastReportMs > sinceMs)
  return stranded.length > 0 && !seen.some((node) => getInstalledVersion(node) === stable)
}

function listNodes(label: string, nodes: readonly FleetNode[]): string[] {
  return nodes.length > 0 ? [`${label}: ${formatNodes(nodes)}`] : []
}

function describeStranded(stranded: readonly FleetNode[]): string {
  if (stranded.length === 0) return ''
  const versions = [...new Set(stranded.map(getInstalledVersion))].sort((a, b) => a - b)
  const subject = stranded.length === 1 ? '1 node was' : `${stranded.length} nodes were`
  const object = `${versions.length === 1 ? 'version' : 'versions'} ${formatSome(versions)}`
  return `; ${subject} last seen on ${object}: ${formatNodes(stranded)}`
}

function describeFleet(nodes: readonly FleetNode[], awaited: readonly FleetNode[], stable: number): string {
  const count = (all: readonly FleetNode[]): string =>
    `${all.filter(({ version }) => version === stable).length} of ${all.length}`
  if (awaited.length > 0) return `${count(awaited)} connected nodes serve version ${stable}`
  if (nodes.length === 0) return `spec.serving selects no node, so no agent serves version ${stable}`
  return nodes.some(({ isConnected }) => isConnected)
    ? `no connected node serves version ${stable}: each is held or has a newer version`
    : `no agent is connected to the hub; ${count(nodes)} nodes last reported version ${stable}`
}

function getIdleReason(behind: readonly FleetNode[], stable: number, isServed: boolean): Plan['reason'] {
  if (behind.length === 0) return isServed ? 'AllAgentsUpdated' : 'RollingOut'
  return behind.every(({ problem }) => problem?.version === stable) ? 'AgentsFailing' : 'RollingOut'
}
