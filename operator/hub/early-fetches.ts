// Edge controllers leave ten minutes after a campaign, and a rollout takes longer. So agents fetch a new version while their controller is
// there, and load it when their turn comes. Whoever began is told to keep the bytes when it has left.
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { ModelDelta, UpcomingVersion } from '#federation/wire/generated/tributary.ts'

export class EarlyFetches {
  readonly #nodes = new WeakMap<VersionRecord, Set<string>>()

  /** Undefined for a node that fetches the version when its turn comes. */
  of(
    node: string,
    version: VersionRecord,
    { hasMirror, deltas }: { hasMirror: boolean; deltas: readonly ModelDelta[] },
  ): UpcomingVersion | undefined {
    const nodes = this.#nodes.get(version) ?? new Set()
    if (hasMirror) this.#nodes.set(version, nodes.add(node))
    if (!nodes.has(node)) return undefined
    const { manifest, digest, size } = version
    return { blobs: [manifest, deltas[0]?.blob ?? { digest, size }] }
  }
}
