// Writes personal parameters into a version. Only the values of existing float32 weights change; the graph and its
// metadata stay as signed.
import type { PersonalParameters } from '#edge-agent/state-dir/personal-file.ts'
import { elementCount, findNonFinite } from '#training/manifest.ts'
import { mergeAdapter } from '#training/onnx/merge-adapter.ts'
import { serializeModel } from '#training/onnx/proto/serialize.ts'
import { writeTensor } from '#training/onnx/proto/tensor-proto.ts'
import { decodeModel } from '#training/onnx/read.ts'
import { WeightEditor } from '#training/onnx/weight-editor.ts'

import { PersonalError } from './reasons.ts'

type Adapted = PersonalParameters['adapted'][number]

export function applyPersonalParameters(version: Uint8Array, personal: PersonalParameters): Uint8Array {
  const model = decodeModel(version)
  if (!model.graph) throw toMismatch('the version has no graph')
  const weights = new WeightEditor(model.graph)
  const values = sliceValues(personal)
  const adapters = new Set(personal.adapted.flatMap(({ down, up }) => [down, up]))
  for (const adapted of personal.adapted) addAdapter(weights, adapted, values)
  for (const { name, shape, optional } of personal.tensors) {
    if (adapters.has(name) || (optional && !weights.getShape(name))) continue
    requireWeight(weights, name, shape)
    const data = values.get(name) ?? new Float32Array()
    weights.replace(name, writeTensor(name, { type: 'float32', shape, data }))
  }
  return serializeModel(model)
}

function sliceValues({ tensors, values }: PersonalParameters): Map<string, Float32Array> {
  let end = 0
  const slices = new Map(
    tensors.map(({ name, shape }) => [name, values.subarray(end, (end += elementCount(shape)))]),
  )
  if (slices.size < tensors.length) throw toMismatch('a tensor is listed twice')
  return slices
}

function addAdapter(
  weights: WeightEditor,
  adapted: Adapted,
  values: ReadonlyMap<string, Float32Array>,
): void {
  const { initializer: name, shape, transposed } = adapted
  const weight = requireWeight(weights, name, shape)
  const down = values.get(adapted.down)
  const up = values.get(adapted.up)
  const outputs = shape[Number(transposed)] ?? 1
  const rank = (up?.length ?? 0) / outputs
  if (!down || !up || !Number.isInteger(rank) || down.length * outputs !== rank * weight.length)
    throw toMismatch(`the adapter of tensor ${JSON.stringify(name)} does not fit its shape`)
  const data = mergeAdapter(adapted, { weight, down, up })
  if (findNonFinite(data) >= 0)
    throw toMismatch(`tensor ${JSON.stringify(name)} is not finite with its adapter`)
  weights.replace(name, writeTensor(name, { type: 'float32', shape, data }))
}

function requireWeight(weights: WeightEditor, name: string, shape: readonly number[]): Float32Array {
  const values = weights.getShape(name)?.join() === shape.join() ? weights.getValues(name) : undefined
  if (values) return values
  throw toMismatch(`the version has no float32 tensor ${JSON.stringify(name)} of shape [${shape.join(', ')}]`)
}

function toMismatch(message: string): PersonalError {
  return new PersonalError('ParametersMismatch', message)
}
