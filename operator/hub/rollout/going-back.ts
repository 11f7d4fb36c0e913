// Which nodes go back to a lower version. They take it only if it was signed later than the one that they have.
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { Back } from './rollout-file.ts'
import type { FleetNode } from './step-nodes.ts'

export interface Retreat {
  readonly stable: number
  readonly versions: readonly VersionRecord[]
  /** Nodes that have a higher version than they should, or were told of one that was refused. */
  readonly nodes: readonly FleetNode[]
  /** When the version was signed that a node has, as its agent says. */
  readonly floorOn: (node: string) => number
  /** Signs a version anew for nodes that have one that was signed at `floorMs`. */
  readonly renew: (version: VersionRecord, floorMs: number) => Promise<unknown>
}

/** Signs the stable version anew if these nodes need that. The same object when no further node goes back. */
export async function goBack(before: Back | undefined, retreat: Retreat): Promise<Back | undefined> {
  const { stable, versions, nodes, floorOn, renew } = retreat
  const known = before?.version === stable ? before : undefined
  const version = versions.find((each) => each.version === stable)
  if (nodes.length === 0 || !version) return known
  // Also for nodes that went back before: the version that they leave now was signed since.
  const higher = versions.filter((each) => each.version > stable)
  const signedMs = higher.map(({ createdMs, renewed }) => renewed?.createdMs ?? createdMs)
  await renew(version, Math.max(0, ...signedMs, ...nodes.map(({ name }) => floorOn(name))))
  const wasKnown = new Set(known?.nodes)
  const added = nodes.filter((node) => !wasKnown.has(node.name))
  if (added.length === 0) return known
  return { version: stable, nodes: [...wasKnown, ...added.map(({ name }) => name)].sort() }
}
