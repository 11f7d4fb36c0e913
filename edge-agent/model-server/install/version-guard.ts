// Lets a site's owner overrule the hub's choice of version. Cluster nodes need no guard, as their owner runs the hub.
import { parsePayload, peekPayload } from '#federation/artifact/dsse.ts'
import { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import { tryCall } from '#util/attempt.ts'

import { type ModelIdentity, type TrustedKeys, checkManifest, modelKey } from '../store/verify.ts'
import type { ActiveModel, Catalog } from './catalog.ts'

export interface VersionGuard {
  /** The Unix socket on which the machine's own collector gets its predictions. */
  readonly socket: string
  /** Aborts when the result of `holds` or `keeps` may have changed. Read the property again to get the next signal. */
  readonly changed: AbortSignal
  /** Called once, before any model is loaded. */
  watch(catalog: Catalog): void
  /** Whether the owner forbids a switch from `installed` to `next`. Omit `next` to ask about a rollback. */
  holds(installed: ModelVersionManifest, next?: ModelVersionManifest): boolean
  /** Whether a model stays although the hub no longer wants it. */
  keeps(installed: ModelVersionManifest): boolean
  /** Whether the owner lets this version answer the collector. `path` is the model's name in the request's URL. */
  admits(path: string, serving: ActiveModel): boolean
}

/**
 * Like `checkManifest`, but needs no signature if the site's owner holds the site at this version. After a key
 * rotation, the hub re-signs only the versions that it wants served, so the held version would become invalid.
 */
export function checkStoredManifest(
  envelope: Uint8Array,
  expected: ModelIdentity,
  { keys, guard }: { readonly keys: TrustedKeys; readonly guard?: VersionGuard | undefined },
): ModelVersionManifest {
  const stored = guard && tryCall(() => parsePayload(peekPayload(envelope), ModelVersionManifest, 'manifest'))
  const isExpected = stored?.version === expected.version && modelKey(stored) === modelKey(expected)
  return isExpected && guard?.holds(stored) ? stored : checkManifest(envelope, expected, keys)
}
