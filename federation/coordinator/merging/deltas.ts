// Differences between parameters, for nodes that have older ones: exact, or rounded to few bits. What rounding leaves
// out is kept, and added in the next merge.
import type { DownloadType } from '#federation/tensors/configuration.ts'
import { digestHex, digestOf } from '#federation/wire/digest.ts'
import type { Made, ModelCompiler } from '../compiler.ts'
import type { BlobStore } from '../store/blobs.ts'
import type { AttemptRecord, Deltas, ResultRecord, StartRecord } from '../store/records.ts'
import type { Merged } from './merging.ts'

export interface DeltaContext {
  readonly blobs: BlobStore
  readonly compiler: Pick<ModelCompiler, 'delta' | 'quantize'>
  readonly tensors: StartRecord['tensors']
  /** Once it has aborted nobody holds the blobs any more. */
  readonly signal: AbortSignal
}

export interface Origin {
  readonly campaign: string
  /** What the round started from, or the version before. */
  readonly attempt: Pick<AttemptRecord, 'round' | 'base' | 'state'>
  /** To these parameters. */
  readonly earlier: Deltas
}

export type Offered = Merged & Pick<ResultRecord, 'deltas'>

/** Name of what rounding has left out so far, beside the vectors of the strategy. */
const CARRY = 'leftOutByRounding'

/** The caller holds the blobs. */
export async function withDeltas(
  merged: Merged,
  type: DownloadType,
  origin: Origin,
  { blobs, compiler, tensors, signal }: DeltaContext,
): Promise<Offered> {
  if (type === 'Full') return { ...merged, deltas: [] }
  const { base, state } = origin.attempt
  const parts = { base: blobs.path(base.digest), next: blobs.path(merged.parameters.digest), tensors }
  if (type === 'Delta') {
    const delta = await compiler.delta(parts, signal)
    signal.throwIfAborted()
    return { ...merged, deltas: await chained(delta, origin, blobs) }
  }
  const carried = state[CARRY]
  const rounding = { ...parts, type, seed: seedOf(origin) }
  const { parameters, delta, carry } = await compiler.quantize(
    { ...rounding, ...(carried && { carry: blobs.path(carried.digest) }) },
    signal,
  )
  signal.throwIfAborted()
  return {
    parameters: await blobs.put(parameters),
    state: { ...merged.state, [CARRY]: await blobs.put(carry) },
    deltas: await chained(delta, origin, blobs),
  }
}

/** Without a difference nodes get the whole parameters. What rounding left out waits for the next merge. */
export function withoutDeltas(merged: Merged, { attempt: { state } }: Origin): Offered {
  const carried = state[CARRY]
  return { ...merged, state: { ...merged.state, ...(carried && { [CARRY]: carried }) }, deltas: [] }
}

/** The newest difference and those before it, as long as they are fewer bytes together than the parameters. */
async function chained(
  delta: Made,
  { attempt: { base }, earlier }: Origin,
  blobs: BlobStore,
): Promise<Deltas> {
  // A difference that is too large is put into the store all the same: the next sweep removes it there.
  const all = [{ baseDigest: base.digest, blob: await blobs.put(delta) }, ...earlier]
  let bytes = 0
  const tooMany = all.findIndex(({ blob }) => {
    bytes += blob.size
    return bytes >= base.size
  })
  return tooMany < 0 ? all : all.slice(0, tooMany)
}

/** The same for each merge of a round, so that a merge gives the same bits when it is repeated after a crash. */
function seedOf({ campaign, attempt: { round } }: Origin): number {
  return Number.parseInt(digestHex(digestOf(Buffer.from(`${campaign} ${round}`))).slice(0, 8), 16)
}
