// Computes exact or quantized parameter deltas for nodes that have older parameters. The quantization error is stored
// and added back in the next merge (error feedback).
import type { DownloadType } from '#federation/codecs/configuration.ts'
import { digestHex, computeDigest } from '#util/digest.ts'
import type { CompilerOutput, ModelCompiler } from '../compiler.ts'
import type { BlobStore } from '../store/blobs.ts'
import type { AttemptRecord, Deltas, ResultRecord, StartRecord } from '../store/records.ts'
import type { Merged } from './merging.ts'

export interface DeltaContext {
  readonly blobs: BlobStore
  readonly compiler: Pick<ModelCompiler, 'delta' | 'quantize'>
  readonly tensors: StartRecord['tensors']
  /** An abort releases `blobs.hold()`, so nothing may be written afterwards. */
  readonly signal: AbortSignal
}

export interface DeltaBase {
  /** With the round's number, it determines the rounding. */
  readonly seed: number | string
  /** `base` is either the round's starting parameters or the parameters of the previous model version. */
  readonly attempt: Pick<AttemptRecord, 'round' | 'base' | 'state'>
  /** Existing deltas that lead to `attempt.base`. */
  readonly earlier: Deltas
}

export type MergedWithDeltas = Merged & Pick<ResultRecord, 'deltas'>

/** Key of the accumulated quantization error, stored with the strategy's state vectors. */
const CARRY = 'leftOutByRounding'

/** Must be called inside `blobs.hold()`. */
export async function withDeltas(
  merged: Merged,
  type: DownloadType,
  origin: DeltaBase,
  { blobs, compiler, tensors, signal }: DeltaContext,
): Promise<MergedWithDeltas> {
  if (type === 'Full') return { ...merged, deltas: [] }
  const { base, state } = origin.attempt
  const parts = { base: blobs.path(base.digest), next: blobs.path(merged.parameters.digest), tensors }
  if (type === 'Delta') {
    const delta = await compiler.delta(parts, signal)
    signal.throwIfAborted()
    return { ...merged, deltas: await extendChain(delta, origin, blobs) }
  }
  const carried = state[CARRY]
  const rounding = { ...parts, type, seed: deriveSeed(origin) }
  const { parameters, delta, carry } = await compiler.quantize(
    { ...rounding, ...(carried && { carry: blobs.path(carried.digest) }) },
    signal,
  )
  signal.throwIfAborted()
  return {
    parameters: await blobs.put(parameters),
    state: { ...merged.state, [CARRY]: await blobs.put(carry) },
    deltas: await extendChain(delta, origin, blobs),
  }
}

/** Without a delta, nodes download the full parameters. The quantization error carries over to the next merge. */
export function withoutDeltas(merged: Merged, { attempt: { state } }: DeltaBase): MergedWithDeltas {
  const carried = state[CARRY]
  return { ...merged, state: { ...merged.state, ...(carried && { [CARRY]: carried }) }, deltas: [] }
}

/** Prepends the new delta to the chain, then drops old deltas until the chain is smaller than the parameters. */
async function extendChain(
  delta: CompilerOutput,
  { attempt: { base }, earlier }: DeltaBase,
  blobs: BlobStore,
): Promise<Deltas> {
  // An oversized delta is stored anyway; the next sweep removes it.
  const all = [{ baseDigest: base.digest, blob: await blobs.put(delta) }, ...earlier]
  let bytes = 0
  const firstExcess = all.findIndex(({ blob }) => {
    bytes += blob.size
    return bytes >= base.size
  })
  return firstExcess < 0 ? all : all.slice(0, firstExcess)
}

/** Deterministic per round, so that a merge repeated after a crash is bit-identical. */
function deriveSeed({ seed, attempt: { round } }: DeltaBase): number {
  return Number.parseInt(digestHex(computeDigest(Buffer.from(`${seed} ${round}`))).slice(0, 8), 16)
}
