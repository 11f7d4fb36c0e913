/* Builds the example's generated files: the two untrained models and the map. The bytes are the same on every run. */
import { floatTensor, int, type Node, type TensorValue } from '#training/graph/graph.ts'
import { writeModel } from '#training/onnx/write.ts'
import { Random } from '#training/random.ts'

import { readSegments } from '../traffic/history.ts'
import type { CityMap } from './app/city-map.ts'

interface Network {
  readonly window: readonly [number, number]
  readonly output: string
  readonly size: number
}

const OPSET = 17
/** The windows are [columns, minutes], as in the EdgeModels. */
const CONGESTION: Network = { window: [11, 10], output: 'slowdown_ahead', size: 1 }
const INCIDENTS: Network = { window: [10, 5], output: 'lane', size: 2 }
const HIDDEN_UNITS = 32
/** The distance between junctions in traffic/make_data.py. A junction's name is its column (A to E) and row (0 to 4). */
const SPACING_METERS = 300
const STATION = 'C0'

/** By path in the example's directory. */
export function buildGeneratedFiles(): Map<string, Uint8Array> {
  return new Map([
    ['congestion.onnx', buildNetwork(CONGESTION)],
    ['incidents.onnx', buildNetwork(INCIDENTS)],
    ['app/map.json', Buffer.from(formatMap(buildMap()))],
  ])
}

export function buildMap(): CityMap {
  const segments = readSegments().map(({ name, from, to, district, length, limit, hasSignal }) => ({
    name,
    from,
    to,
    district,
    length,
    freeFlowSeconds: Math.round((100 * length) / limit) / 100,
    hasSignal,
  }))
  const junctions = [...new Set(segments.map(({ from }) => from))].map((name) => ({
    name,
    x: (name.charCodeAt(0) - 'A'.charCodeAt(0)) * SPACING_METERS,
    y: Number(name.slice(1)) * SPACING_METERS,
  }))
  return { station: STATION, junctions, segments }
}

function formatMap(map: CityMap): string {
  return `${JSON.stringify(map, undefined, 2)}\n`
}

/** One hidden layer, initialized like torch.nn.Linear: uniformly within ±1/√inputs. */
function buildNetwork({ window: [columns, minutes], output, size }: Network): Uint8Array {
  const random = new Random(1)
  const initializers = new Map<string, TensorValue>()
  const addLayer = (input: string, name: string, [outputs, inputs]: readonly [number, number]): Node => {
    const draw = (count: number): Float32Array => {
      const values = new Float32Array(count)
      random.fillUniform(values)
      return values.map((value) => (2 * value - 1) / Math.sqrt(inputs))
    }
    initializers.set(`${name}.weight`, floatTensor(draw(outputs * inputs), [outputs, inputs]))
    initializers.set(`${name}.bias`, floatTensor(draw(outputs), [outputs]))
    const operands = [input, `${name}.weight`, `${name}.bias`]
    return { op: 'Gemm', name, inputs: operands, outputs: [name], attributes: { transB: int(1) } }
  }
  const nodes: Node[] = [
    { op: 'Flatten', name: 'flat', inputs: ['history'], outputs: ['flat'], attributes: {} },
    addLayer('flat', 'hidden', [HIDDEN_UNITS, columns * minutes]),
    { op: 'Relu', name: 'active', inputs: ['hidden'], outputs: ['active'], attributes: {} },
    addLayer('active', output, [size, HIDDEN_UNITS]),
  ]
  const inputs = [{ name: 'history', type: 'float32' as const, shape: ['batch', columns, minutes] }]
  return writeModel({ inputs, outputs: [{ name: output }], initializers, nodes }, 'city', OPSET)
}
