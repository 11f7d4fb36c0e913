// Deterministically encodes an update. With error feedback, the residual is carried into the node's next update.
import { encodeUpdate, encodeWithFeedback } from '#federation/codecs/codec.ts'
import { readTransferConfiguration } from '#federation/codecs/configuration.ts'
import { updateLayout } from '#federation/codecs/layout.ts'
import type { ParameterLayout } from '#federation/parameter-layout.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { memoizeText } from '#util/memoize.ts'

type Vectors = Readonly<Record<string, Float32Array>>

export interface RawUpdate {
  /** The change in all parameters, followed by any sections that the strategy adds. */
  readonly update: Float32Array
  readonly state: Vectors
}

export interface EncodingSettings {
  /** JSON of a TransferConfiguration. */
  readonly transfer: string
  /** A 32-bit seed that differs per round and node. */
  readonly seed: number
}

export interface Encoded {
  readonly bytes: Uint8Array
  /** The node's next state, including the residual. */
  readonly state: Vectors
}

const parseTransfer = memoizeText((text) => readTransferConfiguration(JSON.parse(text)))

export async function encodeForUpload(
  { update, state }: RawUpdate,
  { parameters, parameterCount }: ParameterLayout,
  { transfer, seed }: EncodingSettings,
): Promise<Encoded> {
  const { upload } = parseTransfer(transfer)
  const { codec } = upload
  const section = update.length - parameterCount
  const layout = updateLayout(parameters, section > 0 ? [section] : [])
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
