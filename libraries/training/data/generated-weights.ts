// Recognizes the weights that Tributary itself hands out to start a campaign from. It goes by their values and not by a
// marker, which would outlive training in another tool, and would change the digest that a site's owner pins.
import { createHash } from 'node:crypto'
import type { TensorProto } from 'onnx-buf'

import { tryCall } from '#util/attempt.ts'
import { decodeModel } from '../onnx/read.ts'

/** No generated model is this large, so a larger file need not be read. */
export const MAX_GENERATED_BYTES = 32 * 1024 * 1024

/** The built-in model's graph has its task's name. Its last layers start at zero, and any training moves them. */
const BUILT_IN_GRAPHS = ['classification', 'regression', 'forecast', 'anomalies']
const LAST_LAYER = /^(linear|head)\.(weight|bias)$/

/** The results of `hashWeights` for the models in examples/. Keep a replaced model's entry, as users have copies. */
const EXAMPLES = new Set([
  '9277aa2380a32408', // city/congestion
  '4a73d13a07ecda68', // city/incidents
  '21465d9918105000', // counts, traffic
  '2cb7c5ae5f006be7', // detection
  '311d9dc87a9572df', // digits
  '448ae20858e82c2e', // lights
  '245b185ee013b042', // machines
  'b5e8804615b83c35', // privacy
  '975b0a8faf9b693b', // sirens
])

/** Also recognizes such a file after the hub has built an EdgeModel's inputs into it. */
export function hasGeneratedWeights(bytes: Uint8Array): boolean {
  const model = bytes.length <= MAX_GENERATED_BYTES ? tryCall(() => decodeModel(bytes)) : undefined
  if (!model?.graph) return false
  const { name, initializer } = model.graph
  if (model.producerName === 'tributary' && BUILT_IN_GRAPHS.includes(name)) {
    const last = initializer.filter((tensor) => LAST_LAYER.test(tensor.name))
    if (last.length > 0 && last.every(isZero)) return true
  }
  return EXAMPLES.has(hashWeights(initializer))
}

export function hashWeights(tensors: readonly TensorProto[]): string {
  const hash = createHash('sha256')
  for (const { rawData, floatData } of tensors) hash.update(rawData).update(Float32Array.from(floatData))
  return hash.digest('hex').slice(0, 16)
}

/** A weight that is scaled by 0 may be -0, whose sign bit is set. */
function isZero({ rawData }: TensorProto): boolean {
  return rawData.length > 0 && rawData.every((byte, at) => (at % 4 === 3 ? byte & 0x7f : byte) === 0)
}
