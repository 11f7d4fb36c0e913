/* Reads and validates the quantization parameters of an untrusted tensor. */
import { ModelError } from '../../errors.ts'
import { quote } from '../../graph/graph.ts'
import { type Encoding, readGrids, STORED_ARRAYS, STORED_RANGES, toRange } from './encoding.ts'
import { QUANTIZATION, TENSOR } from './schema.ts'
import { damagedError, type TableReader } from './table-reader.ts'
import { getTypeName } from './unsupported.ts'

const NONE = new Uint8Array()
const UNSCALED = { scales: NONE, zeroPoints: NONE, lows: NONE, highs: NONE, axis: 0 }
const SUPPORTED = 'convert it with 8-bit integers or with float16 weights'

type Content = Pick<Encoding, 'shape' | 'data'>

/** Returns undefined if the tensor's values are stored as they are. */
export function readEncoding(tensor: TableReader, name: string, content: Content): Encoding | undefined {
  const type = getTypeName(tensor)
  const table = tensor.table(TENSOR.quantization)
  const reject = (problem: string): never => {
    throw new ModelError(`tensor ${quote(name)} of the .tflite file ${problem}; ${SUPPORTED}`)
  }
  if (table?.byte(QUANTIZATION.detailsType)) reject('has blockwise or custom quantization')
  const parameters = type === 'float16' ? UNSCALED : readParameters(table, content)
  if (!parameters || type === 'float32') return undefined
  if (!isStorable(type, content)) return reject(`is quantized to ${type}`)
  const encoding = { type, ...content, ...parameters }
  const problem = type === 'float16' ? undefined : (checkCounts(encoding) ?? checkGrids(encoding))
  if (problem !== undefined) throw damagedError(`tensor ${quote(name)} has ${problem}`)
  return encoding
}

function isStorable(type: string, { data }: Content): type is Encoding['type'] {
  return data.length > 0 ? Object.hasOwn(STORED_ARRAYS, type) : type === 'int8' || type === 'uint8'
}

function readParameters(
  table: TableReader | undefined,
  { shape }: Content,
): Pick<Encoding, keyof typeof UNSCALED> | undefined {
  const scales = table?.elements(QUANTIZATION.scale, 4) ?? NONE
  // Some converters give plain integers the scale 0.
  if (!table || scales.every((byte) => byte === 0)) return undefined
  return {
    scales,
    zeroPoints: table.elements(QUANTIZATION.zeroPoint, 8),
    lows: table.elements(QUANTIZATION.min, 4),
    highs: table.elements(QUANTIZATION.max, 4),
    // Older converters give a bias the axis of its kernel.
    axis: shape.length === 1 ? 0 : table.int(QUANTIZATION.axis),
  }
}

function checkCounts({ scales, zeroPoints, shape, axis, data }: Encoding): string | undefined {
  const count = scales.length / 4
  const zeros = zeroPoints.length / 8
  if (zeros !== count && zeros !== 1) return `${count} scales and ${zeros} zero points`
  const fits = count === 1 || (data.length > 0 && shape[axis] === count)
  return fits ? undefined : `${count} scales for axis ${axis} of shape [${shape.join(', ')}]`
}

function checkGrids(encoding: Encoding): string | undefined {
  const [low, high] = STORED_RANGES[encoding.type]
  // A channel whose weights are all zero may have the scale 0.
  const invalid = readGrids(encoding).find((grid) => {
    const isFinite = toRange(encoding, grid).every((end) => Number.isFinite(Math.fround(end)))
    return (
      !isFinite ||
      Object.is(grid.scale, -0) ||
      grid.scale < 0 ||
      grid.zeroPoint < low ||
      grid.zeroPoint > high
    )
  })
  return invalid && `the scale ${invalid.scale} and the zero point ${invalid.zeroPoint}`
}
