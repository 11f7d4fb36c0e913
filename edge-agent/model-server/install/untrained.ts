// Decides whether an active version must refuse to answer. It needs nothing from the hub, and so works offline.
import { describeUntrained, isUntrained, LOCAL_PARAMETERS } from '#federation/artifact/untrained.ts'

import type { ActiveModel } from './catalog.ts'

/** Returns undefined if the version may answer on this node. */
export function findUntrainedParts({
  manifest,
  personal,
  thread,
}: ActiveModel): readonly string[] | undefined {
  if (isUntrained(manifest)) return manifest.untrained
  // An unsigned file has only its own description.
  const isPartial =
    manifest.untrained?.includes(LOCAL_PARAMETERS) ?? thread.description.data?.lacksLocalParameters
  return isPartial && !personal?.round ? [LOCAL_PARAMETERS] : undefined
}

/** Returns the message for a client, or undefined if the version may answer on this node. */
export function explainUntrained(serving: ActiveModel): string | undefined {
  const parts = findUntrainedParts(serving)
  const { name, version } = serving.manifest
  return parts && `version ${version} of ${name} ${describeUntrained(parts)}`
}
