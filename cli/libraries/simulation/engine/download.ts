// Computes how many bytes a device downloads for an assignment. Like a real node, the device caches the previous
// assignment's blobs. It downloads parameter deltas if their base is in the cache.
import { type Work, usesModel } from '#edge-agent/trainer/participant/assignments.ts'
import type { Blob, TrainAssignment } from '#federation/wire/generated/tributary.ts'
import { listGraphBlobs } from '#federation/wire/graphs.ts'
import { sumBy } from '#util/sum.ts'

export interface Download {
  readonly bytes: number
  /** Digests in the device's cache after the download. */
  readonly cached: ReadonlySet<string>
}

export function planDownload(work: Work, cached: ReadonlySet<string>): Download {
  if (!usesModel(work)) return { bytes: 0, cached }
  const assignment = work.value
  const { graphs, parameters, deltas, keptParameters = '' } = assignment
  const control = 'serverControl' in assignment ? assignment.serverControl : undefined
  const whole = [...Object.values(listGraphBlobs(graphs)), ...(control ? [control] : [])]
  const missing = whole.filter(({ digest }) => !cached.has(digest))
  return {
    bytes:
      sumBy(missing, ({ size }) => size) + (parameters ? countParameterBytes(parameters, deltas, cached) : 0),
    cached: new Set([
      ...[...whole, ...(parameters ? [parameters] : [])].map(({ digest }) => digest),
      ...(cached.has(keptParameters) ? [keptParameters] : []),
    ]),
  }
}

/** `deltas` is newest first. Delta 0 produces the parameters, and delta n produces the base of delta n-1. */
function countParameterBytes(
  { digest, size }: Blob,
  deltas: TrainAssignment['deltas'],
  cached: ReadonlySet<string>,
): number {
  if (cached.has(digest)) return 0
  const start = deltas.findIndex(({ baseDigest }) => cached.has(baseDigest))
  if (start < 0) return size
  return sumBy(deltas.slice(0, start + 1), ({ blob }) => blob?.size)
}
