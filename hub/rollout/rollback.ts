// Prepares a rollback. Agents accept a lower version only if it was signed later than their current version.
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { RollbackRecord } from './rollout-file.ts'
import type { FleetNode } from './planner/step-nodes.ts'

export interface RollbackInput {
  readonly stable: number
  readonly versions: readonly VersionRecord[]
  /** Nodes that have a rolled-back version or were sent a rejected version. */
  readonly nodes: readonly FleetNode[]
  /** Signing time of the node's current version, as reported by its agent. */
  readonly getSignedAtMs: (node: string) => number
  /** Re-signs a version so that its signing time is later than `floorMs`. */
  readonly renew: (version: VersionRecord, floorMs: number) => Promise<unknown>
}

/** Re-signs the stable version if needed and records the nodes. Returns the old record if it has them all. */
export async function prepareRollback(
  before: RollbackRecord | undefined,
  input: RollbackInput,
): Promise<RollbackRecord | undefined> {
  const { stable, versions, nodes, getSignedAtMs, renew } = input
  const known = before?.version === stable ? before : undefined
  const version = versions.find((each) => each.version === stable)
  if (nodes.length === 0 || !version) return known
  // Also re-sign if a node has rolled back before. Its current version was signed after that earlier rollback.
  const higher = versions.filter((each) => each.version > stable)
  const signedMs = higher.map(({ createdMs, renewed }) => renewed?.createdMs ?? createdMs)
  await renew(version, Math.max(0, ...signedMs, ...nodes.map(({ name }) => getSignedAtMs(name))))
  const wasKnown = new Set(known?.nodes)
  const added = nodes.filter((node) => !wasKnown.has(node.name))
  if (added.length === 0) return known
  return { version: stable, nodes: [...wasKnown, ...added.map(({ name }) => name)].sort() }
}
