/* Describes a quantized source for users and for the model's metadata. */
import { formatList } from '#util/text/shorten.ts'
import { quote } from '../../graph/graph.ts'
import { readGrid } from '../file/encoding.ts'
import { isScaled, listPorts, listTensors } from '../file/model.ts'
import { formatPort, type QuantizedPort, type SourceDescription } from './record.ts'
import { changesScale } from './scale-groups.ts'
import type { QuantizedSource } from './source.ts'

const MAX_NAMES = 3
const RESCALED_RELU6 =
  'a separate RELU6 changes the scale, which LiteRT and the nodes follow, but TensorFlow Lite Micro does not; put each ReLU6 directly after a layer'

export function describeSource({ stored: { model } }: QuantizedSource): SourceDescription {
  const describePorts = (side: 'inputs' | 'outputs'): QuantizedPort[] =>
    listPorts(model, side).map(({ name, tensor: { type, encoding } }) => ({
      name,
      type: encoding?.type ?? type,
      ...(encoding && readGrid(encoding)),
    }))
  const scaled = listTensors(model).filter(isScaled)
  const ofWeights = scaled.length > 0 ? 'dynamic-range' : 'float16'
  const kind = scaled.some(({ data }) => !data) ? 'full-integer' : ofWeights
  return { kind, inputs: describePorts('inputs'), outputs: describePorts('outputs') }
}

export function listNotes(source: QuantizedSource): string[] {
  const { stored } = source
  const { kind, inputs, outputs } = describeSource(source)
  const encodings = new Set(
    listTensors(stored.model).flatMap(({ data, encoding }) => (data && encoding ? encoding : [])),
  )
  const counts = Map.groupBy(encodings, ({ type, scales }) =>
    scales.length > 4 ? `${type} per channel` : type,
  )
  const ports = Object.entries({ input: inputs, output: outputs }).flatMap(([side, list]) =>
    list
      .filter(({ scale }) => scale !== undefined)
      .map(
        (port) =>
          `${side} ${quote(port.name)} is ${formatPort(port)} in the file, and float32 in training and serving`,
      ),
  )
  return [
    `the file has ${kind} quantization; dequantized constants: ${[...counts].map(([type, { length }]) => `${length} ${type}`).join(', ')}`,
    ...ports,
    ...(source.restored > 0
      ? [`layers whose range starts at 0 got a ReLU or ReLU6: ${source.restored}`]
      : []),
    ...(stored.model.operators.some((each) => each.name === 'RELU6' && changesScale(each))
      ? [RESCALED_RELU6]
      : []),
    ...warnOfUntrained(source),
  ]
}

/** The converter drops zero biases and stores equal constants once. A form has no place for their trained values. */
function warnOfUntrained({ stored: { addedBiases }, shared }: QuantizedSource): string[] {
  const names = formatList(shared.map(quote), MAX_NAMES)
  const problems = [
    ...(addedBiases > 0
      ? [`layers without a bias in the quantized file train without one: ${addedBiases}`]
      : []),
    ...(shared.length > 0
      ? [`weights that share their bytes in the quantized file stay fixed: ${names}`]
      : []),
  ]
  return problems.map(
    (problem) => `${problem}; if the model was untrained, train it briefly before you convert it`,
  )
}
