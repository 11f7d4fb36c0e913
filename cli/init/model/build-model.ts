/*
 * Builds the model of a campaign on tables whose user supplies none. It expects scaled numbers and one-hot categories.
 * The same request gives the same bytes. Last layers start at zero, so an untrained model predicts equal scores, the
 * mean, or no change.
 */
import { GraphBuilder } from '#training/graph/builder.ts'
import { floatTensor, int, operator } from '#training/graph/graph.ts'
import { COMPILED_OPSET, writeModel } from '#training/onnx/write.ts'
import { Random } from '#training/random.ts'

export interface ModelRequest {
  readonly task: 'classification' | 'regression' | 'forecast' | 'anomalies'
  /** Whether to leave out the hidden layers. A model for anomalies needs them. */
  readonly isLinear?: boolean
  /** Values per row, after one-hot encoding. */
  readonly inputs: number
  /** Classes or predicted numbers. A model for anomalies returns its input instead. */
  readonly outputs: number
  /** Rows of all nodes. */
  readonly rows: number
  /** Set if a sample has the shape [rows, inputs]. `labelInput` is the position of a forecast's label in a row. */
  readonly window?: { readonly rows: number; readonly labelInput?: number } | undefined
}

/** A value of the shape [batch, size]. */
interface Features {
  readonly name: string
  readonly size: number
}

const INPUT = 'input'
const OUTPUT = 'output'
/** From this many rows on, a wider network is more accurate. */
const MANY_ROWS = 2000
const MAX_CODE_SIZE = 16
/** In standard deviations of the column. It keeps a constant window from dividing by zero. */
const MIN_STEP = 0.01

export function buildModel({ task, isLinear, inputs, outputs, rows, window }: ModelRequest): Uint8Array {
  const network = new Network(rows < MANY_ROWS ? 64 : 128)
  const { graph } = network
  const sample = window ? [window.rows, inputs] : [inputs]
  const flat = { name: window ? graph.add('Flatten', [INPUT]) : INPUT, size: inputs * (window?.rows ?? 1) }
  const result = (): string => {
    if (task === 'anomalies') return graph.reshape(network.reconstruct(flat), [-1, ...sample])
    if (task !== 'forecast' || window?.labelInput === undefined)
      return isLinear ? network.linear(flat, outputs) : network.predict(flat, outputs)
    const history = Array.from({ length: window.rows }, (_, row) => row * inputs + (window.labelInput ?? 0))
    if (!isLinear) return network.forecast(flat, history, outputs)
    const last = graph.add('Gather', [flat.name, graph.int64(history.slice(-1))], { axis: int(1) })
    return graph.add('Add', [last, network.linear(flat, outputs)])
  }
  graph.append(operator('Identity', [result()], OUTPUT))
  const describe = (name: string, shape: number[]) => [
    { name, type: 'float32' as const, shape: ['batch', ...shape] },
  ]
  const model = {
    inputs: describe(INPUT, sample),
    outputs: describe(OUTPUT, task === 'anomalies' ? sample : [outputs]),
    initializers: graph.initializers,
    nodes: graph.nodes,
  }
  return writeModel(model, task, COMPILED_OPSET)
}

class Network {
  readonly graph = new GraphBuilder([INPUT, OUTPUT])
  readonly #random = new Random(0)
  readonly #width: number

  constructor(width: number) {
    this.#width = width
  }

  linear(from: Features, size: number): string {
    return this.#dense('linear', from, size, 0).name
  }

  /** A linear model, plus two hidden layers for what is not linear. The linear path learns from few rows. */
  predict(from: Features, size: number): string {
    const hidden = this.#hidden('hidden2', this.#hidden('hidden1', from))
    return this.graph.add('Add', [this.linear(from, size), this.#dense('head', hidden, size, 0).name])
  }

  /**
   * Predicts the change from the label's last value, in units of the window's mean step. A series that leaves its
   * earlier range, or that moves little from row to row, then looks like any other. `history` lists the label's positions.
   */
  forecast(from: Features, history: readonly number[], size: number): string {
    const { graph } = this
    const pick = (positions: readonly number[]): string =>
      graph.add('Gather', [from.name, graph.int64(positions)], { axis: int(1) })
    const last = pick(history.slice(-1))
    if (history.length < 2) return graph.add('Add', [last, this.predict(from, size)])
    const steps = graph.add('Sub', [pick(history.slice(1)), pick(history.slice(0, -1))])
    const mean = graph.add('ReduceMean', [graph.add('Abs', [steps]), graph.int64([1])])
    const unit = graph.add('Add', [mean, graph.scalar(MIN_STEP)])
    const lastRow = Array.from({ length: from.size / history.length }, (_, index) => from.size - 1 - index)
    const parts = [graph.add('Div', [steps, unit]), graph.add('Tanh', [pick(lastRow)])]
    const name = graph.add('Concat', parts, { axis: int(1) })
    const change = this.predict({ name, size: history.length - 1 + lastRow.length }, size)
    return graph.add('Add', [last, graph.add('Mul', [change, unit])])
  }

  /** An autoencoder. Its code is narrow and bounded, so it cannot reproduce unusual combinations or extreme values. */
  reconstruct(from: Features): string {
    const size = Math.min(MAX_CODE_SIZE, Math.ceil(from.size / 3))
    const code = this.#dense('code', this.#hidden('encoder', from), size, 1)
    const bounded = { name: this.graph.add('Tanh', [code.name]), size }
    return this.#dense('head', this.#hidden('decoder', bounded), from.size, 0).name
  }

  #hidden(layer: string, from: Features): Features {
    const { name, size } = this.#dense(layer, from, this.#width, 1)
    return { name: this.graph.add('Relu', [name]), size }
  }

  /** The weights are uniform with the variance gain² / inputs. */
  #dense(layer: string, from: Features, size: number, gain: number): Features {
    const weights = new Float32Array(size * from.size)
    this.#random.fillUniform(weights)
    const bound = gain * Math.sqrt(3 / from.size)
    const values = weights.map((value) => (2 * value - 1) * bound)
    this.graph.initializers.set(`${layer}.weight`, floatTensor(values, [size, from.size]))
    this.graph.initializers.set(`${layer}.bias`, floatTensor(new Float32Array(size), [size]))
    const operands = [from.name, `${layer}.weight`, `${layer}.bias`]
    return { name: this.graph.add('Gemm', operands, { transB: int(1) }, layer), size }
  }
}
