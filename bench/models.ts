/*
 * Builds the benchmark models as ONNX files, including the 2NN and CNN (1,663,370 parameters) of arXiv:1602.05629.
 * Weight layout and initialization (uniform in ±1/√inputs) match torch.nn, so PyTorch can start from the same values.
 */
import {
  type Attributes,
  floatTensor,
  int,
  int64Tensor,
  ints,
  type Node,
  type TensorValue,
} from '#training/graph/graph.ts'
import { Random } from '#training/random.ts'
import { writeModel } from '#training/onnx/write.ts'

const OPSET = 17

/** `sizes` lists the widths of the input, hidden and output layers. Layers are separated by Relu. */
export function denseModel(sizes: readonly number[], seed: number): Uint8Array {
  const builder = new ModelBuilder(seed)
  let value = 'x'
  for (const [index, outputs] of sizes.slice(1).entries()) {
    const inputs = sizes[index] ?? 0
    value = builder.layer('Gemm', value, { shape: [outputs, inputs], attributes: { transB: int(1) } })
    if (index < sizes.length - 2) value = builder.add('Relu', [value])
  }
  return builder.write([sizes[0] ?? 0], value)
}

export function twoLayerNetwork(seed: number): Uint8Array {
  return denseModel([784, 200, 200, 10], seed)
}

/** Two 5×5 convolutions (32 and 64 channels, Relu, 2×2 max pooling), a 512-unit dense layer and 10 outputs. */
export function convolutionalNetwork(seed: number): Uint8Array {
  const builder = new ModelBuilder(seed)
  const block = (value: string, channels: readonly [number, number]): string => {
    const [inputs, outputs] = channels
    const attributes = { pads: ints([2, 2, 2, 2]), kernel_shape: ints([5, 5]) }
    const convolved = builder.layer('Conv', value, { shape: [outputs, inputs, 5, 5], attributes })
    const window = { kernel_shape: ints([2, 2]), strides: ints([2, 2]) }
    return builder.add('MaxPool', [builder.add('Relu', [convolved])], window)
  }
  const flat = builder.add('Flatten', [block(block('x', [1, 32]), [32, 64])])
  const hidden = builder.layer('Gemm', flat, { shape: [512, 3136], attributes: { transB: int(1) } })
  const attributes = { transB: int(1) }
  return builder.write(
    [1, 28, 28],
    builder.layer('Gemm', builder.add('Relu', [hidden]), { shape: [10, 512], attributes }),
  )
}

/** ResNet-18 for images of 224 × 224, as exported for inference: BatchNormalization is folded into the convolutions. */
export function residualNetwork(seed: number): Uint8Array {
  const builder = new ModelBuilder(seed)
  const convolve = (
    value: string,
    [outputs, inputs]: readonly [number, number],
    size: number,
    stride: number,
  ) => {
    const pads = ints(new Array<number>(4).fill((size - 1) / 2))
    const attributes = { pads, kernel_shape: ints([size, size]), strides: ints([stride, stride]) }
    return builder.layer('Conv', value, { shape: [outputs, inputs, size, size], attributes })
  }
  const window = { pads: ints([1, 1, 1, 1]), kernel_shape: ints([3, 3]), strides: ints([2, 2]) }
  let value = builder.add('MaxPool', [builder.add('Relu', [convolve('x', [64, 3], 7, 2)])], window)
  let inputs = 64
  for (const width of [64, 64, 128, 128, 256, 256, 512, 512]) {
    const stride = width / inputs
    const hidden = builder.add('Relu', [convolve(value, [width, inputs], 3, stride)])
    const shortcut = stride === 1 ? value : convolve(value, [width, inputs], 1, stride)
    value = builder.add('Relu', [builder.add('Add', [convolve(hidden, [width, width], 3, 1), shortcut])])
    inputs = width
  }
  const features = builder.add('Flatten', [builder.add('GlobalAveragePool', [value])])
  const scores = builder.layer('Gemm', features, { shape: [1000, 512], attributes: { transB: int(1) } })
  return builder.write([3, 224, 224], scores)
}

/** An LSTM with 128 units. It reads 28 rows of 28 values and predicts one of 10 classes. */
export function recurrentNetwork(seed: number): Uint8Array {
  const builder = new ModelBuilder(seed)
  const rows = builder.add('Transpose', ['x'], { perm: ints([1, 0, 2]) })
  const read = builder.recurrent(rows, { inputs: 28, hidden: 128 })
  return builder.write(
    [28, 28],
    builder.layer('Gemm', read, { shape: [10, 128], attributes: { transB: int(1) } }),
  )
}

class ModelBuilder {
  readonly #random: Random
  readonly #nodes: Node[] = []
  readonly #initializers = new Map<string, TensorValue>()

  constructor(seed: number) {
    this.#random = new Random(seed)
  }

  add(op: string, inputs: readonly string[], attributes: Attributes = {}): string {
    const output = `${op.toLowerCase()}${this.#nodes.length}`
    this.#nodes.push({ op, name: output, inputs, outputs: [output], attributes })
    return output
  }

  /** Adds an operator with a weight of the given shape (outputs first) and a bias. */
  layer(
    op: string,
    value: string,
    { shape, attributes }: { shape: number[]; attributes: Attributes },
  ): string {
    const name = `layer${this.#initializers.size / 2 + 1}`
    const bound = 1 / Math.sqrt(shape.slice(1).reduce((product, size) => product * size, 1))
    this.#initializers.set(`${name}.weight`, this.#uniform(shape, bound))
    this.#initializers.set(`${name}.bias`, this.#uniform([shape[0] ?? 0], bound))
    return this.add(op, [value, `${name}.weight`, `${name}.bias`], attributes)
  }

  /** Adds an LSTM and returns its hidden state after the last step. */
  recurrent(value: string, { inputs, hidden }: { inputs: number; hidden: number }): string {
    const bound = 1 / Math.sqrt(hidden)
    const weights = { W: [1, 4 * hidden, inputs], R: [1, 4 * hidden, hidden], B: [1, 8 * hidden] }
    for (const [name, shape] of Object.entries(weights))
      this.#initializers.set(`lstm.${name}`, this.#uniform(shape, bound))
    this.#initializers.set('flat', int64Tensor([-1, hidden], [2]))
    const operands = [value, ...Object.keys(weights).map((name) => `lstm.${name}`)]
    const attributes = { hidden_size: int(hidden) }
    this.#nodes.push({ op: 'LSTM', name: 'lstm', inputs: operands, outputs: ['', 'state'], attributes })
    return this.add('Reshape', ['state', 'flat'])
  }

  write(inputShape: readonly number[], output: string): Uint8Array {
    const inputs = [{ name: 'x', type: 'float32' as const, shape: ['batch', ...inputShape] }]
    const graph = {
      inputs,
      outputs: [{ name: output }],
      initializers: this.#initializers,
      nodes: this.#nodes,
    }
    return writeModel(graph, 'benchmark', OPSET)
  }

  #uniform(shape: readonly number[], bound: number): TensorValue {
    const values = new Float32Array(shape.reduce((product, size) => product * size, 1))
    this.#random.fillUniform(values)
    return floatTensor(
      values.map((value) => (2 * value - 1) * bound),
      shape,
    )
  }
}
