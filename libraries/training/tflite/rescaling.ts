/*
 * The converter folds Keras's Rescaling(1/255) into the first kernel. That kernel then gets gradients 255 times too
 * large for weights 255 times too small, and SGD diverges. This moves a factor of 256 back into a MUL on the input. A
 * power of two changes no result.
 */
import { constantTensor, type Operator, readValues, type Tensor } from './file/model.ts'
import { LAYERS, type SeparatedModel } from './weights.ts'

export const RESCALING_FACTOR = 256
/** Usual initializers give a kernel's rows a norm of 0.1 to 1.5. */
const MAX_FOLDED_NORM = 0.025
const KEEPS_VALUES = new Set([
  'CAST',
  'QUANTIZE',
  'RESHAPE',
  'EXPAND_DIMS',
  'PAD',
  'TRANSPOSE',
  'SPACE_TO_BATCH_ND',
])

/** `rescaled` names the kernels that were scaled back. */
export function unfoldRescaling(separated: SeparatedModel): SeparatedModel & { rescaled: string[] } {
  const { model, weights } = separated
  const raw = new Set<Tensor | undefined>(model.inputs)
  const uses = Map.groupBy(
    model.operators.flatMap(({ inputs }) => inputs),
    (tensor) => tensor,
  )
  const replaced = new Map<Tensor, Tensor>()
  const operators = model.operators.flatMap((operator): Operator[] => {
    const [data, kernel] = operator.inputs
    if (!data || !raw.has(data)) return [operator]
    if (KEEPS_VALUES.has(operator.name)) raw.add(operator.outputs[0])
    const isOwn = kernel && weights.has(kernel) && uses.get(kernel)?.length === 1
    if (!isOwn || !isFolded(operator, kernel)) return [operator]
    const values = (readValues(kernel) as Float32Array).map((value) => value * RESCALING_FACTOR)
    const restored = constantTensor(kernel.name, kernel.shape, values)
    replaced.set(kernel, restored)
    const scaled = { ...data, name: `${kernel.name}/rescaled_input`, encoding: undefined }
    const factor = constantTensor(`${kernel.name}/rescaling`, [], Float32Array.of(1 / RESCALING_FACTOR))
    return [
      { name: 'MUL', version: 1, inputs: [data, factor], outputs: [scaled], options: {} },
      { ...operator, inputs: [scaled, restored, ...operator.inputs.slice(2)] },
    ]
  })
  return {
    ...separated,
    model: { ...model, operators },
    weights: new Set([...weights].map((weight) => replaced.get(weight) ?? weight)),
    rescaled: [...replaced.keys()].map(({ name }) => name),
  }
}

function isFolded({ name }: Operator, kernel: Tensor): boolean {
  const layer = LAYERS[name]
  if (layer?.data !== 0) return false
  const squares = (readValues(kernel) as Float32Array).reduce((sum, value) => sum + value * value, 0)
  const norm = Math.sqrt(squares / (kernel.shape[layer.outputAxis] ?? 1))
  return norm > 0 && norm < MAX_FOLDED_NORM
}
