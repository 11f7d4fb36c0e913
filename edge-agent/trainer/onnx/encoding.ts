// Deterministically encodes an update. With error feedback, the residual is carried into the node's next update.
import { encodeUpdate, encodeWithFeedback } from '#federation/codecs/codec.ts'
import { readTransferConfiguration } from '#federation/codecs/configuration.ts'
import { updateLayout } from '#federation/codecs/layout.ts'
import type { TrainingManifest } from '#training/index.ts'

import { TrainingFailure } from '#federation/wire/training-failures.ts'
import type { LocalResult } from './local-training.ts'

export interface EncodingSettings {
  /** JSON of a TransferConfiguration. */
  readonly transfer: string
  /** A 32-bit seed that differs per round and node. */
  readonly seed: number
}

export interface Encoded {
  readonly bytes: Uint8Array
  /** The node's next state, including the residual. */
  readonly state: LocalResult['state']
}

export async function encodeForUpload(
  { update, state }: Pick<LocalResult, 'update' | 'state'>,
  manifest: TrainingManifest,
  { transfer, seed }: EncodingSettings,
): Promise<Encoded> {
  const { upload } = readTransferConfiguration(JSON.parse(transfer))
  const { codec } = upload
  const section = update.length - manifest.parameterCount
  const layout = updateLayout(manifest.parameters, section > 0 ? [section] : [])
  try {
    if (!upload.errorFeedback) return { bytes: encodeUpdate(update, layout, codec, seed), state }
    const { residual: before, ...others } = state
    const { encoded, residual } = await encodeWithFeedback(update, before, { layout, codec, seed })
    return { bytes: encoded, state: { ...others, residual } }
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    throw new TrainingFailure('TrainingDiverged', `the update cannot be encoded: ${error.message}`)
  }
}
