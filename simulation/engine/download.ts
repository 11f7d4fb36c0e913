// Computes how many bytes a device downloads for an assignment. Like a real node, it caches the previous assignment's
// blobs and downloads parameter deltas if it has their base.
import type { Work } from '#edge-agent/trainer/participant/assignments.ts'
import type { Blob, TrainAssignment } from '#federation/wire/generated/tributary.ts'
import { listGraphBlobs } from '#federation/wire/graphs.ts'

export interface Download {
  readonly bytes: number
  /** Digests in the device's cache after the download. */
  readonly held: ReadonlySet<string>
}

export function planDownload({ kind, value: assignment }: Work, held: ReadonlySet<string>): Download {
  if (kind === 'survey') return { bytes: 0, held }
  const { graphs, parameters, deltas, keptParameters = '' } = assignment
  const control = 'serverControl' in assignment ? assignment.serverControl : undefined
  const whole = [...Object.values(listGraphBlobs(graphs)), ...(control ? [control] : [])]
  const missing = whole.filter(({ digest }) => !held.has(digest))
  return {
    bytes: sumSizes(missing) + (parameters ? countParameterBytes(parameters, deltas, held) : 0),
    held: new Set([
      ...[...whole, ...(parameters ? [parameters] : [])].map(({ digest }) => digest),
      ...(held.has(keptParameters) ? [keptParameters] : []),
    ]),
  }
}

/** `deltas` are newest first: the first produces the parameters, each later one the base of the delta before it. */
function countParameterBytes(
  { digest, size }: Blob,
  deltas: TrainAssignment['deltas'],
  held: ReadonlySet<string>,
): number {
  if (held.has(digest)) return 0
  const start = deltas.findIndex(({ baseDigest }) => held.has(baseDigest))
  if (start < 0) return size
  return sumSizes(deltas.slice(0, start + 1).flatMap(({ blob }) => (blob ? [blob] : [])))
}

function sumSizes(blobs: readonly Blob[]): number {
  return blobs.reduce((sum, { size }) => sum + size, 0)
}
