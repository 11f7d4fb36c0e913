/* The rules for the scales of a layer that computes in integers. Runtimes add its bias to the sum of its products. */
import { quote } from '../../graph/graph.ts'
import { readGrid, readGrids, writeGrids } from '../file/encoding.ts'
import { isScaled, readValues, type Scaled, type Tensor, type TfliteModel } from '../file/model.ts'
import { damagedError } from '../file/table-reader.ts'
import { LAYERS } from '../weights.ts'

const MAX_SCALE_ERROR = 0.01

export interface IntegerLayer {
  readonly input: Scaled
  readonly kernel: Scaled
  readonly bias: Tensor | undefined
  readonly output: Scaled
}

/** Leaves half of the int32 accumulator for the products. */
const MAX_BIAS = 2 ** 30
/** LiteRT's default kernels fail to load a layer whose products have 256 times the scale of its output. */
const MAX_PRODUCT_RATIO = 255

export function listIntegerLayers({ operators }: TfliteModel): IntegerLayer[] {
  return operators.flatMap(({ name, inputs, outputs: [output] }) => {
    const layer = LAYERS[name]
    if (!layer) return []
    const input = inputs[layer.data]
    const kernel = inputs[1]
    const bias = inputs[layer.bias]
    return isScaled(input) && isScaled(kernel) && isScaled(output) ? { input, kernel, bias, output } : []
  })
}

function indexProductScales({ input, kernel }: IntegerLayer): (channel: number) => number {
  const factor = readGrid(input.encoding).scale
  const grids = readGrids(kernel.encoding)
  return (channel) => Math.fround(factor * (grids[channel % grids.length]?.scale ?? 1))
}

/** Runtimes ignore the scale that a bias states, so the import would compute something else. */
export function assertBiasScale(layer: IntegerLayer): void {
  const { bias, output } = layer
  if (!bias?.data || (!bias.encoding && bias.type === 'float32')) return
  const grids = bias.encoding ? readGrids(bias.encoding) : []
  const scaleOf = indexProductScales(layer)
  const step = readGrid(output.encoding).scale
  const isOff = (value: number, channel: number): boolean => {
    const share = Math.abs(scaleOf(channel) / (grids[channel % grids.length]?.scale ?? 1) - 1)
    return share > MAX_SCALE_ERROR && Math.abs(value) * share > step
  }
  if (grids.length === 0 || (readValues(bias) as Float32Array).some(isOff))
    throw damagedError(
      `the scale of bias ${quote(bias.name)} is not that of its input times that of its kernel`,
    )
}

/** A channel with tiny weights would overflow its bias, and one with huge weights would keep the file from loading. */
export function limitKernelScales(
  { input, kernel, output }: IntegerLayer,
  bias: Float32Array | undefined,
): void {
  const grids = readGrids(kernel.encoding)
  const factor = readGrid(input.encoding).scale
  bias?.forEach((value, channel) => {
    const index = channel % grids.length
    const scale = Math.fround(Math.abs(value) / (MAX_BIAS * factor))
    const grid = grids[index]
    if (grid && grid.scale < scale) grids[index] = { ...grid, scale }
  })
  const largest = Math.fround((MAX_PRODUCT_RATIO * readGrid(output.encoding).scale) / factor)
  writeGrids(
    kernel.encoding,
    grids.map((grid) => ({ ...grid, scale: Math.min(grid.scale, largest) })),
  )
}

export function scaleBias(layer: IntegerLayer): void {
  const encoding = layer.bias?.encoding
  const scaleOf = indexProductScales(layer)
  if (encoding)
    writeGrids(
      encoding,
      readGrids(encoding).map((_, channel) => ({ scale: scaleOf(channel), zeroPoint: 0 })),
    )
}
