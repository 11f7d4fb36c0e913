/* Pins dynamic dimensions, such as a sequence length, to fixed sizes. Only the batch may be dynamic in training. */
import { toBinary } from '@bufbuild/protobuf'
import {
  type GraphProto,
  ModelProtoSchema,
  type TensorShapeProto_Dimension as Dimension,
  type ValueInfoProto,
} from 'onnx-buf'

import { ModelError } from '../errors.ts'
import { quoted } from './graph.ts'
import { decodeModel } from './model.ts'

const LARGEST = 2 ** 24

/** @param sizes entries of the form `name=size` or `input:axis=size` */
export function withFixedSizes(bytes: Uint8Array, sizes: readonly string[]): Uint8Array {
  if (sizes.length === 0) return bytes
  const model = decodeModel(bytes)
  for (const size of sizes) if (model.graph) fix(model.graph, size)
  return toBinary(ModelProtoSchema, model)
}

function fix(graph: GraphProto, given: string): void {
  const [, wanted = '', number = ''] = /^(.+)=(\d{1,9})$/.exec(given) ?? []
  const size = Number(number)
  if (size < 1 || size > LARGEST) {
    throw new ModelError(
      `--size is ${quoted(given)}, expected a dimension and its size, such as sequence=128`,
    )
  }
  const own = dimensionsOf(graph.input).find(({ place }) => place === wanted)?.dimension
  const name = own ? nameOf(own) : wanted
  const alike = [...graph.input, ...graph.output, ...graph.valueInfo]
  const chosen = dimensionsOf(alike).filter(({ dimension }) => name !== '' && nameOf(dimension) === name)
  const dimensions = new Set([...chosen.map(({ dimension }) => dimension), ...(own ? [own] : [])])
  if (dimensions.size === 0) {
    const varying = dimensionsOf(graph.input).map(({ place, dimension }) => nameOf(dimension) || place)
    throw new ModelError(
      `--size ${quoted(given)}: no dynamic dimension ${quoted(wanted)}; ` +
        (varying.length === 0
          ? 'the model has none'
          : `the model has ${[...new Set(varying)].map(quoted).join(', ')}`),
    )
  }
  for (const dimension of dimensions) dimension.value = { case: 'dimValue', value: BigInt(size) }
}

/** Lists the dynamic dimensions, each with its `input:axis` position. */
function dimensionsOf(infos: readonly ValueInfoProto[]): { place: string; dimension: Dimension }[] {
  return infos.flatMap(({ name, type }) => {
    const shape = type?.value.case === 'tensorType' ? type.value.value.shape : undefined
    return (shape?.dim ?? []).flatMap((dimension, axis) => {
      const { value } = dimension
      const varies = value.case !== 'dimValue' || value.value < 0n
      return varies ? [{ place: `${name}:${axis}`, dimension }] : []
    })
  })
}

function nameOf({ value }: Dimension): string {
  return value.case === 'dimParam' ? value.value : ''
}
