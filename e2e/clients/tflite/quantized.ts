// Takes a quantized file through the code of hub and node for one round. Random changes stand in for training.
import { readFile } from 'node:fs/promises'

import { evaluateForm } from '#edge-agent/trainer/onnx/quantized-form.ts'
import { extractTflite } from '#federation/artifact/tflite-form.ts'
import { sanitizeForm } from '#federation/coordinator/nodes/validate-evaluation.ts'
import { FormAggregator } from '#hub/campaigns/results/form-results.ts'
import { admit } from '#hub/compiler/admit.ts'
import { compile } from '#hub/compiler/compile.ts'
import { createOutputWriter } from '#hub/compiler/output.ts'
import { publish } from '#hub/compiler/publish.ts'
import { toBytes } from '#util/typed-arrays.ts'
import { elementCount, readManifest, type TrainingManifest } from '#training/manifest.ts'
import { Random } from '#training/random.ts'
import { loadQuantizedForm, type RoundParameters } from '#training/runtime/quantized-form.ts'
import { toSource } from '#training/runtime/sample-source.ts'
import type { Samples } from '#training/runtime/samples.ts'
import { readRecord } from '#training/tflite/quantized/record.ts'
import type { QuantizationVerdict } from '#training/tflite/quantized/verdict.ts'
import { getPath, type Training } from './train.ts'

const SETTINGS = { minimumSamples: 2 }
/** With this loss, predictions are the model's plain outputs. */
const CONFIGURATION = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 1 }

export interface RoundResult {
  readonly verdict: QuantizationVerdict | undefined
  readonly form: Uint8Array
  readonly x: number[]
  /** The outputs that a node computes for `x`, with and without quantization. */
  readonly quantized: number[]
  readonly float32: number[]
}

interface Round extends Training {
  /** The mean share by which the weights grow. */
  readonly growth?: number
  readonly count?: number
}

export async function runRound(source: Uint8Array, training: Round, prefix: string): Promise<RoundResult> {
  const output = createOutputWriter(prefix)
  const admitted = await admit({ kind: 'admit', model: (await output(source)).path, data: '' }, output)
  const model = getPath(admitted.described)
  const configuration = JSON.stringify({ ...CONFIGURATION, ...training.configuration })
  const compiled = await compile(
    { kind: 'compile', model, settings: { configuration, evaluatesForm: true } },
    output,
  )
  if (!compiled.quantizedForm) throw new Error(compiled.warnings?.join())
  const graph = getPath(compiled.quantizedForm)
  const manifest = readManifest(JSON.parse(await readFile(getPath(compiled.manifest), 'utf8')))
  const initial = new Float32Array(new Uint8Array(await readFile(getPath(compiled.parameters))).buffer)
  const { growth = 0.5 } = training
  const parameters = drawNumbers(initial.length).map(
    (noise, at) => ((initial[at] ?? 0) + 0.01 * growth * noise) * (1 + growth * (1 + noise / 2)),
  )
  const samples = drawSamples(manifest, training)
  const evaluate = async (ranges: number[] | undefined) => {
    const total = new FormAggregator(SETTINGS)
    const request = {
      manifest,
      parameters,
      ranges,
      settings: SETTINGS,
      float32: undefined,
      signal: new AbortController().signal,
    }
    const divided = { training: toSource(samples), heldOut: toSource(samples) }
    total.add('node', sanitizeForm(await evaluateForm(graph, { ...request, samples: divided })))
    return total.summarize(ranges)
  }
  const formResults = await evaluate((await evaluate(undefined)).nextRanges)
  const files = {
    model,
    manifest: getPath(compiled.manifest),
    parameters: (await output(toBytes(parameters))).path,
  }
  const published = await publish(
    { ...files, formResults, form: { plan: { metric: 'loss', worseByAtMost: 100 } } },
    output,
  )
  const onnx = await readFile(published.path)
  return {
    verdict: readRecord(onnx)?.verdict,
    form: extractTflite(onnx) ?? new Uint8Array(),
    x: [...samples.x],
    ...(await predict(graph, { manifest, parameters, ranges: formResults.ranges }, samples)),
  }
}

/** From -1 to 1. */
function drawNumbers(count: number): Float32Array {
  const values = new Float32Array(count)
  new Random(count).fillUniform(values)
  return values.map((value) => 2 * value - 1)
}

function drawSamples(
  { input, label }: TrainingManifest,
  { toInput = (value) => value, count = 40 }: Round,
): Samples {
  const draw = (shape: readonly number[]): Float32Array => drawNumbers(count * elementCount(shape.slice(1)))
  return { x: draw(input.shape).map(toInput), y: draw(label.shape), count }
}

async function predict(graph: string, round: RoundParameters, samples: Samples) {
  await using form = await loadQuantizedForm(await readFile(graph), round)
  const run = async (parameters: Float32Array): Promise<number[]> => {
    const rows: number[][] = []
    await form.evaluate({ parameters, samples, onBatch: ({ predictions }) => rows.push([...predictions]) })
    return rows.flat()
  }
  return { quantized: await run(form.parameters.quantized), float32: await run(form.parameters.float32) }
}
