/* Evaluates a trained model as a user of the ONNX file would: by running it on the test set. */
import * as ort from '#training/onnx/onnx-runtime.ts'

import type { Samples } from '#training/index.ts'

export interface Scores {
  readonly accuracy: number
  /** Mean per-class recall. */
  readonly balancedAccuracy: number
  /** Mean per-class F1 score; a class that is never predicted scores 0. */
  readonly macroF1: number
}

const BATCH = 500

/** Returns the class with the highest output for each sample. */
export async function predict(
  model: Uint8Array,
  samples: Samples,
  sampleShape: readonly number[],
): Promise<Int32Array> {
  const session = await ort.InferenceSession.create(model, { intraOpNumThreads: 1, logSeverityLevel: 3 })
  const [input = '', output = ''] = [session.inputNames[0], session.outputNames[0]]
  const size = samples.x.length / samples.count
  const predicted = new Int32Array(samples.count)
  for (let first = 0; first < samples.count; first += BATCH) {
    const rows = Math.min(BATCH, samples.count - first)
    const x = samples.x.slice(first * size, (first + rows) * size)
    const outputs = await session.run({ [input]: new ort.Tensor('float32', x, [rows, ...sampleShape]) })
    const values = outputs[output]?.data as Float32Array
    const classes = values.length / rows
    for (let row = 0; row < rows; row++) {
      predicted[first + row] = argmax(values.subarray(row * classes, (row + 1) * classes))
    }
  }
  await session.release()
  return predicted
}

export function computeScores(samples: Samples, predicted: Int32Array): Scores {
  const classes = [...new Set(samples.y)]
  const perClass = classes.map((label) => ({ label, found: 0, predicted: 0, actual: 0 }))
  let correct = 0
  for (const [index, actual] of samples.y.entries()) {
    const guess = predicted[index]
    if (guess === actual) correct += 1
    for (const stats of perClass) {
      if (actual === stats.label) stats.actual += 1
      if (guess === stats.label) stats.predicted += 1
      if (guess === stats.label && actual === stats.label) stats.found += 1
    }
  }
  return {
    accuracy: correct / samples.count,
    balancedAccuracy: mean(perClass.map((stats) => stats.found / stats.actual)),
    macroF1: mean(perClass.map((stats) => (2 * stats.found) / (stats.predicted + stats.actual))),
  }
}

function argmax(values: Float32Array): number {
  return values.reduce((best, value, index) => (value > (values[best] ?? -Infinity) ? index : best), 0)
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}
