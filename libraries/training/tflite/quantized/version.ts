/* Opens an ONNX file that descends from a quantized source. */
import { ModelError } from '../../errors.ts'
import { quote } from '../../graph/graph.ts'
import { findNonFinite } from '../../manifest.ts'
import { editedError, findWeights, locateSource, readImported } from '../match-source.ts'
import { QUANTIZED_KEY } from '../recipe.ts'
import type { Weights } from './requantize.ts'
import { openSource, type QuantizedSource } from './source.ts'

/** Throws a ModelError if the graph is no longer that of the source. The nodes of data settings may surround it. */
export function openVersion(onnx: Uint8Array): { source: QuantizedSource; weights: Weights } {
  const { graph, stored } = readImported(onnx, QUANTIZED_KEY)
  const source = openSource(stored)
  const { model, weights } = source.trained
  if (findWeights(model, graph).symmetricDifference(weights).size > 0)
    throw editedError('it has other weights')
  locateSource(model, weights, graph)
  const entries = graph.initializer.map(({ name, rawData }) => {
    const values = new Float32Array(new Uint8Array(rawData).buffer)
    if (findNonFinite(values) >= 0)
      throw new ModelError(`weight ${quote(name)} is not finite, so it cannot be quantized`)
    return [name, values] as const
  })
  return { source, weights: new Map(entries) }
}
