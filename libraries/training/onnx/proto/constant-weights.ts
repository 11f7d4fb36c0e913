/* Paddle2ONNX stores weights in Constant nodes. Such nodes are trained only if no initializer is a weight. */
import { type AttributeProto, type GraphProto, type TensorProto, TensorProto_DataType } from 'onnx-buf'

import { isScale } from './scale-names.ts'

const FLOAT: number = TensorProto_DataType.FLOAT

/** Maps the name of each weight stored in a Constant node to the attribute that holds it. */
export function findConstantWeights({ initializer, node }: GraphProto): Map<string, AttributeProto> {
  if (initializer.some(canBeTrainable)) return new Map()
  return new Map(
    node.flatMap(({ opType, domain, output: [name = ''], attribute }) => {
      if (opType !== 'Constant' || domain !== '' || name === '' || isScale(name)) return []
      const value = attribute.find(({ t }) => t !== undefined && canBeTrainable(t))
      return value ? [[name, value] as const] : []
    }),
  )
}

/** Only float32 tensors of rank 1 or more can be trainable. */
export function canBeTrainable({ dataType, dims }: TensorProto): boolean {
  return dataType === FLOAT && dims.length > 0
}
