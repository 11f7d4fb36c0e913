// Agents prefetch a new version from their edge controller. The controller stops ten minutes after the campaign ends,
// often before the rollout is done. A node that has started a prefetch keeps the files afterwards.
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { ModelDelta, UpcomingVersion } from '#federation/wire/generated/tributary.ts'

export class Prefetches {
  readonly #nodes = new WeakMap<VersionRecord, Set<string>>()

  /** Returns the blobs to prefetch, or undefined if the node should download only when the rollout reaches it. */
  getUpcoming(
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
