// The tensor descriptor takes the place of the graph descriptor if a container trains. It maps the tensors of the
// model's file to the parameter vector. Each name is a parameter, a constant or tied to one of these.
import * as z from 'zod'

import { FloatDtype } from '#util/safetensors/floats.ts'
import { Dtype } from '#util/safetensors/header.ts'

const name = z.string().min(1).max(1024)
const shape = z.array(z.int().min(0)).max(32)

export const TENSOR_DESCRIPTOR = 'tributary.tensor-descriptor'

export const TensorDescriptor = z.object({
  format: z.literal(TENSOR_DESCRIPTOR),
  version: z.literal(1),
  /** The format of the model's file, and of the versions that the campaign publishes. */
  source: z.enum(['onnx', 'safetensors']),
  /** All tensors, in the order in which a trainer that goes by position expects them. */
  names: z.array(name),
  /** False if the file records no order. `names` is then sorted naturally: l.2 before l.10. */
  ordered: z.boolean(),
  /** The vector: trainable tensors first, then running state. `dtype` is the type in the model's file. */
  parameters: z
    .array(z.object({ name, shape, offset: z.int().min(0), trainable: z.boolean(), dtype: FloatDtype }))
    .min(1),
  parameterCount: z.int().min(1),
  trainableCount: z.int().min(1),
  /**
   * Tensors that keep their initial values. Nodes download them once, as the safetensors file `CompiledGraphs.base`,
   * in which F16 and BF16 are widened to F32; `dtype` is the type in that file. A trainer must not change a frozen
   * tensor. Its changes to the others, such as integer counters, are discarded.
   */
  constants: z.array(z.object({ name, shape, dtype: Dtype, frozen: z.boolean() })),
  /** Further names of a parameter or constant. */
  tied: z.array(z.object({ name, to: name })),
})
export type TensorDescriptor = z.infer<typeof TensorDescriptor>

export function isTensorDescriptor(value: unknown): boolean {
  return (
    typeof value === 'object' && value !== null && 'format' in value && value.format === TENSOR_DESCRIPTOR
  )
}
