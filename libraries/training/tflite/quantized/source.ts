/*
 * Turns a quantized .tflite model into the float32 model that trains. Its weights are exactly the constants that can be
 * overwritten in the file. Stored versions are recognized by repeating this, so its result is part of their format.
 */
import { type Encoding, readGrid, toRange } from '../file/encoding.ts'
import { listTensors, type Operator, type Tensor, type TfliteModel } from '../file/model.ts'
import { readTflite } from '../file/read.ts'
import { damagedError } from '../file/table-reader.ts'
import { unfoldRescaling } from '../rescaling.ts'
import { isSupported } from '../translate.ts'
import { LAYERS, type SeparatedModel, separateWeights } from '../weights.ts'

export interface QuantizedSource {
  /** A private copy, which the tensors of `stored` point into. */
  readonly file: Uint8Array
  /** The model as the file has it. */
  readonly stored: SeparatedModel
  /** The model that trains. It differs from `stored` in the kernels that `rescaled` names. */
  readonly trained: ReturnType<typeof unfoldRescaling>
  /** The names of would-be weights that share their bytes with another constant. */
  readonly shared: readonly string[]
  /** The number of layers whose range stands in for an activation function. */
  readonly restored: number
}

const RELU = 1
const RELU6 = 3
const ACTIVATIONS = new Set('SOFTMAX LOGISTIC TANH LEAKY_RELU PRELU ELU GELU HARD_SWISH'.split(' '))
const KEEPS_VALUES = new Set(['QUANTIZE', 'DEQUANTIZE', 'RESHAPE', 'SQUEEZE', 'EXPAND_DIMS'])

export function isQuantized(model: TfliteModel): boolean {
  return listTensors(model).some(({ encoding }) => encoding)
}

export function openSource(bytes: Uint8Array): QuantizedSource {
  const file = new Uint8Array(bytes)
  const read = readTflite(file, isSupported)
  assertOwnScales(read)
  const { model, restored } = restoreActivations(foldConstants(read))
  const separated = separateWeights(model)
  const places = Map.groupBy(listTensors(separated.model), (tensor) => locate(tensor, file))
  const inFile = [...separated.weights].filter((weight) => locate(weight, file) !== undefined)
  const isAlone = (weight: Tensor): boolean => places.get(locate(weight, file))?.length === 1
  const stored = { ...separated, weights: new Set(inFile.filter(isAlone)) }
  const shared = inFile.filter((weight) => !isAlone(weight)).map(({ name }) => name)
  return { file, stored, trained: unfoldRescaling(stored), shared, restored }
}

/** Returns the position of a constant's bytes. A bias that the converter dropped has none. */
function locate({ encoding, data }: Tensor, file: Uint8Array): number | undefined {
  const bytes = encoding?.data ?? data
  return bytes?.buffer === file.buffer && bytes.length > 0 ? bytes.byteOffset : undefined
}

function assertOwnScales(model: TfliteModel): void {
  const starts = listTensors(model).flatMap(({ encoding }) =>
    encoding?.scales.length ? [encoding.scales.byteOffset, encoding.zeroPoints.byteOffset] : [],
  )
  if (new Set(starts).size < starts.length) throw damagedError('its quantization parameters overlap')
}

/** Removes each DEQUANTIZE of a constant, so that layers read their weights directly. */
function foldConstants(model: TfliteModel): TfliteModel {
  const isFolded = ({ name, inputs }: Operator): boolean =>
    name === 'DEQUANTIZE' && inputs[0]?.data !== undefined
  const constants = new Map(
    model.operators.filter(isFolded).map(({ inputs, outputs }) => [outputs[0], inputs[0]]),
  )
  const operators = model.operators
    .filter((operator) => !isFolded(operator))
    .map((operator) => ({
      ...operator,
      inputs: operator.inputs.map((each) => each && (constants.get(each) ?? each)),
    }))
  return { ...model, operators }
}

/**
 * Some converters drop a ReLU or ReLU6, because the output's range clamps in the same way. The model's own outputs are
 * exempt: their range starts at 0 whenever the labels are positive, and a ReLU there could stop all gradients. So are
 * layers that have an activation of their own.
 */
function restoreActivations(model: TfliteModel): { model: TfliteModel; restored: number } {
  const results = new Set<Tensor | undefined>(model.outputs)
  for (const { name, inputs, outputs } of model.operators.toReversed())
    if (ACTIVATIONS.has(name) || (KEEPS_VALUES.has(name) && results.has(outputs[0]))) results.add(inputs[0])
  const operators = model.operators.map((operator) => {
    const [output] = operator.outputs
    const activation = output && !results.has(output) && findImpliedActivation(operator, output)
    if (!activation) return operator
    return { ...operator, options: { ...operator.options, activation } }
  })
  const restored = operators.filter((operator, index) => operator !== model.operators[index]).length
  return { model: { ...model, operators }, restored }
}

function findImpliedActivation({ name, options }: Operator, { encoding }: Tensor): number | undefined {
  if (!encoding || options?.['activation'] || !(name in LAYERS || name === 'ADD')) return undefined
  if (toRange(encoding, readGrid(encoding))[0] !== 0) return undefined
  return endsAtSix(encoding) ? RELU6 : RELU
}

function endsAtSix(encoding: Encoding): boolean {
  const grid = readGrid(encoding)
  return Math.abs(toRange(encoding, grid)[1] - 6) < grid.scale
}

/** Such a range cannot be exceeded, and it may be all that implements the ReLU6. */
export function fillsRelu6({ options, outputs: [output] }: Operator): boolean {
  return options?.['activation'] === RELU6 && output?.encoding !== undefined && endsAtSix(output.encoding)
}
