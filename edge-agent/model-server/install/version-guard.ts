// Lets the owner of a machine overrule the hub. Only a site has a guard, because a node's owner runs the hub.
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'

import type { ActiveModel, Catalog } from './catalog.ts'

export interface VersionGuard {
  /** The Unix socket on which the machine's own collector gets its predictions. */
  readonly socket: string
  /** Aborts when an answer of `holds` or `keeps` may have changed. It is then replaced. */
  readonly changed: AbortSignal
  /** Called once, before any model is loaded. */
  watch(catalog: Catalog): void
  /** Whether the version must not give way to `next`. Without `next`, whether it must not give way to an earlier one. */
  holds(installed: ModelVersionManifest, next?: ModelVersionManifest): boolean
  /** Whether a model stays although the hub no longer wants it. */
  keeps(installed: ModelVersionManifest): boolean
  /** Whether the version may answer the collector's request for `path`. */
  admits(path: string, serving: ActiveModel): boolean
}
