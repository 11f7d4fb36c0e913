// A small in-process federation: six nodes share 4,000 digits, train with the compiled trainer and merge by averaging.
// Uploads may use a codec and merged parameters may be quantized; everything else is fixed by the seed.
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'

import { encodeWithFeedback, openUpdate, getQuantization } from '#federation/codecs/codec.ts'
import type { UploadCodec } from '#federation/codecs/configuration.ts'
import { type Layout, updateLayout } from '#federation/codecs/layout.ts'
import { type QuantizedDelta, encodeQuantizedDelta } from '#federation/codecs/deltas/quantized-delta.ts'
import { decodeAll } from '#federation/codecs/reader.ts'
import { bytesSource } from '#federation/codecs/source.ts'
import {
  compileTraining,
  LocalTrainer,
  readModel,
  type Samples,
  type TrainingManifest,
} from '#training/index.ts'
import { Random } from '#training/random.ts'

const DATA = new URL('../../examples/digits/data/mnist_5k.csv.gz', import.meta.url)
const PIXELS = 784
const TEST = 1000
const NODES = 6
const BATCH = 10
const RANK = 16

export interface Federation {
  readonly trainer: LocalTrainer
  readonly manifest: TrainingManifest
  readonly layout: Layout
  readonly shapes: readonly (readonly number[])[]
  readonly initial: Float32Array
}

export interface TrainingSettings {
  readonly rounds: number
  readonly learningRate: number
  readonly seed: number
  /** Resumes an earlier campaign from its round count and parameters. By default, a new model is trained. */
  readonly after?: { readonly rounds: number; readonly parameters: Float32Array }
  /** Upload codec, used with error feedback. Default: exact updates. */
  readonly codec?: UploadCodec
  /** Quantization of the merged parameters. The last round's delta is relative to the starting parameters. */
  readonly download?: 'Int8' | 'Int4'
}

export interface TrainingResult {
  /** Test accuracy after each round. */
  readonly accuracy: number[]
  /** The parameters after each round. */
  readonly merged: Float32Array[]
  /** One node's unencoded update in the last round, and the parameters before and after that round's merge. */
  readonly update: Float32Array
  readonly base: Float32Array
  readonly next: Float32Array
  /** Quantized delta of the last round, if `download` is set. */
  readonly delta?: Uint8Array | undefined
}

export async function load(file: string): Promise<Federation> {
  const compiled = await compileTraining(readModel(readFileSync(file)), {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD' },
    batchSize: BATCH,
    evaluationBatchSize: 100,
  })
  const { parameters } = compiled.manifest
  return {
    trainer: await LocalTrainer.load(compiled),
    manifest: compiled.manifest,
    layout: updateLayout(parameters),
    shapes: parameters.map(({ shape }) => shape),
    initial: new Float32Array(Uint8Array.from(compiled.initialParameters).buffer),
  }
}

export async function train(federation: Federation, settings: TrainingSettings): Promise<TrainingResult> {
  const { test, nodes } = splitDigits(settings.seed)
  const residuals: (Float32Array | undefined)[] = nodes.map(() => undefined)
  const accuracy: number[] = []
  const merged: Float32Array[] = []
  const { rounds: first, parameters: start } = settings.after ?? { rounds: 0, parameters: federation.initial }
  const last = first + settings.rounds - 1
  let next = start
  let base = next
  let update = next
  let rounded: QuantizedDelta | undefined
  for (let round = first; round <= last; round++) {
    base = next
    const sums = new Float64Array(base.length)
    for (const [node, samples] of nodes.entries()) {
      update = await localUpdate(
        federation,
        { base, samples, seed: deriveSeed(settings.seed, round, node) },
        settings,
      )
      const received = await transfer(federation.layout, update, { residuals, node, round, settings })
      for (let i = 0; i < sums.length; i++) sums[i] = (sums[i] as number) + (received[i] as number)
    }
    next = base.map((value, i) => value + (sums[i] as number) / nodes.length)
    if (settings.download) {
      const seed = deriveSeed(settings.seed + 2000, round, 0)
      const parameters = {
        base: round === last ? start : base,
        next,
        ...(rounded && { carry: rounded.carry }),
      }
      const quantization = getQuantization(settings.download, RANK)
      rounded = await encodeQuantizedDelta({ ...parameters, layout: federation.layout, seed, quantization })
      next = rounded.published
    }
    const { metrics } = await federation.trainer.evaluate({ parameters: next, samples: test })
    accuracy.push(metrics.accuracy ?? NaN)
    merged.push(next)
  }
  return { accuracy, merged, update, base, next, delta: rounded?.delta }
}

async function localUpdate(
  { trainer }: Federation,
  { base, samples, seed }: { base: Float32Array; samples: Samples; seed: number },
  { learningRate }: TrainingSettings,
): Promise<Float32Array> {
  const { parameters } = await trainer.trainEpochs({
    parameters: base,
    samples,
    epochs: 1,
    learningRate,
    seed,
  })
  return parameters.map((value, i) => value - (base[i] as number))
}

interface Transfer {
  /** Error-feedback residuals of all nodes. The sender's entry is replaced. */
  readonly residuals: (Float32Array | undefined)[]
  readonly node: number
  readonly round: number
  readonly settings: TrainingSettings
}

async function transfer(
  layout: Layout,
  update: Float32Array,
  { residuals, node, round, settings }: Transfer,
): Promise<Float32Array> {
  const { codec } = settings
  if (!codec) return update
  const seed = deriveSeed(settings.seed + 1000, round, node)
  const { encoded, residual } = await encodeWithFeedback(update, residuals[node], { layout, codec, seed })
  residuals[node] = residual
  return decodeAll(await openUpdate(bytesSource(encoded), layout, codec))
}

function deriveSeed(seed: number, round: number, node: number): number {
  return (seed * 1000 + round) * 100 + node
}

function splitDigits(seed: number): { test: Samples; nodes: Samples[] } {
  const lines = gunzipSync(readFileSync(DATA)).toString().trim().split('\n')
  const order = Uint32Array.from(lines.keys())
  new Random(seed, 5).shuffle(order)
  const toSamples = (indices: Uint32Array): Samples => {
    const rows = Array.from(indices, (index) => (lines[index] as string).split(',').map(Number))
    return {
      x: Float32Array.from(rows.flatMap((row) => row.slice(0, PIXELS).map((grey) => grey / 255))),
      y: Int32Array.from(rows, (row) => row[PIXELS] as number),
      count: rows.length,
    }
  }
  const share = Math.floor((lines.length - TEST) / NODES)
  return {
    test: toSamples(order.subarray(0, TEST)),
    nodes: Array.from({ length: NODES }, (_, node) =>
      toSamples(order.subarray(TEST + node * share, TEST + (node + 1) * share)),
    ),
  }
}
