/* Pins dynamic dimensions, such as a sequence length, to fixed sizes. Only the batch may be dynamic in training. */
import { toBinary } from '@bufbuild/protobuf'
import {
  type GraphProto,
  ModelProtoSchema,
  type TensorShapeProto_Dimension as Dimension,
  type ValueInfoProto,
} from 'onnx-buf'

import { ModelError } from '../../errors.ts'
import { quote } from '../../graph/graph.ts'
import { decodeModel } from '../read.ts'

const MAX_SIZE = 2 ** 24

/** @param sizes entries of the form `name=size` or `input:axis=size` */
export function withFixedSizes(bytes: Uint8Array, sizes: readonly string[]): Uint8Array {
  if (sizes.length === 0) return bytes
  const model = decodeModel(bytes)
  for (const size of sizes) if (model.graph) pinDimension(model.graph, size)
  return toBinary(ModelProtoSchema, model)
}

function pinDimension(graph: GraphProto, given: string): void {
  const [, requested = '', number = ''] = /^(.+)=(\d{1,9})$/.exec(given) ?? []
  const size = Number(number)
  if (size < 1 || size > MAX_SIZE) {
    throw new ModelError(`--size is ${quote(given)}, expected a dimension and its size, such as sequence=128`)
  }
  const own = listDynamicDimensions(graph.input).find(({ place }) => place === requested)?.dimension
  const name = own ? getDimensionName(own) : requested
  const infos = [...graph.input, ...graph.output, ...graph.valueInfo]
  const chosen = listDynamicDimensions(infos).filter(
    ({ dimension }) => name !== '' && getDimensionName(dimension) === name,
  )
  const dimensions = new Set([...chosen.map(({ dimension }) => dimension), ...(own ? [own] : [])])
  if (dimensions.size === 0) {
    const varying = listDynamicDimensions(graph.input).map(
      ({ place, dimension }) => getDimensionName(dimension) || place,
    )
    throw new ModelError(
      `--size ${quote(given)}: no dynamic dimension ${quote(requested)}; ` +
        (varying.length === 0
          ? 'the model has none'
          : `the model has ${[...new Set(varying)].map(quote).join(', ')}`),
    )
  }
  for (const dimension of dimensions) dimension.value = { case: 'dimValue', value: BigInt(size) }
}

/** Lists the dynamic dimensions, each with its `input:axis` position. */
function listDynamicDimensions(infos: readonly ValueInfoProto[]): { place: string; dimension: Dimension }[] {
  return infos.flatMap(({ name, type }) => {
    const shape = type?.value.case === 'tensorType' ? type.value.value.shape : undefined
    return (shape?.dim ?? []).flatMap((dimension, axis) => {
      const { value } = dimension
      const varies = value.case !== 'dimValue' || value.value < 0n
      return varies ? [{ place: `${name}:${axis}`, dimension }] : []
    })
  })
}

function getDimensionName({ value }: Dimension): string {
  return value.case === 'dimParam' ? value.value : ''
}
