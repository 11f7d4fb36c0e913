// Decides whether an active version must refuse to answer. It needs only the signed manifest, and so works offline.
import { describeUntrained, isUntrained } from '#federation/artifact/untrained.ts'

import type { ActiveModel } from './catalog.ts'

/** Returns undefined if the version may answer on this node. */
export function findUntrainedParts({ manifest, personal }: ActiveModel): readonly string[] | undefined {
  const isComplete = !manifest.untrained?.length || (!isUntrained(manifest) && (personal?.round ?? 0) > 0)
  return isComplete ? undefined : manifest.untrained
}

/** Returns the message for a client, or undefined if the version may answer on this node. */
export function explainUntrained(serving: ActiveModel): string | undefined {
  const parts = findUntrainedParts(serving)
  const { name, version } = serving.manifest
  return parts && `version ${version} of ${name} ${describeUntrained(parts)}`
}
