/* Runs a trained model on each minute of a day, with the windows that a collector would send to its agent. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import * as ort from '#training/onnx/onnx-runtime.ts'

import type { Prediction } from '../../examples/city/app/prediction.ts'
import type { Reading } from '../../examples/city/messages.ts'
import { readSpec } from '../../examples/city/testing/store-messages.ts'

/** Each segment's readings, by minute. */
export type Readings = ReadonlyMap<string, readonly Reading[]>

/** The predictions of each minute. The first minutes have none, because their windows are incomplete. */
export type Predictions = readonly (readonly Prediction[])[]

export function toPrediction(device: string, minute: number, value: number): Prediction {
  return { device, value, timeMs: minute, modelVersion: 2, isStale: false }
}

export async function predictDay(folder: string, model: string, readings: Readings): Promise<Predictions> {
  const { columns = [], window } = EdgeModelSpec.parse(readSpec(`${model}-model`)).inputs?.[0] ?? {}
  const rows = window?.rows ?? 1
  const session = await ort.InferenceSession.create(readFileSync(join(folder, `${model}.onnx`)), {
    intraOpNumThreads: 1,
  })
  const input = session.inputNames[0] ?? ''
  const output = session.outputNames[0] ?? ''
  const devices = [...readings.keys()]
  const series = [...readings.values()]
  const predictions: Prediction[][] = Array.from({ length: rows - 1 }, () => [])
  for (let minute = rows - 1; minute < (series[0]?.length ?? 0); minute++) {
    const values = Float32Array.from(
      series.flatMap((own) => {
        const recent = own.slice(minute + 1 - rows, minute + 1)
        return columns.flatMap(({ name }) => recent.map((reading) => reading[name] ?? NaN))
      }),
    )
    const tensor = new ort.Tensor('float32', values, [devices.length, columns.length, rows])
    const results = (await session.run({ [input]: tensor }))[output]?.data as Float32Array
    const size = results.length / devices.length
    const getValue = (index: number): number => toValue(results.subarray(index * size, (index + 1) * size))
    predictions.push(devices.map((device, index) => toPrediction(device, minute, getValue(index))))
  }
  await session.release()
  return predictions
}

/** A twin's value is the model's only number, or the class with the highest score. */
function toValue(outputs: Float32Array): number {
  return outputs.length === 1 ? (outputs[0] ?? NaN) : outputs.indexOf(Math.max(...outputs))
}
