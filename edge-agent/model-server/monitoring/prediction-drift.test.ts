import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, expect, it } from 'vitest'

import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'

import { PredictionDrift } from './prediction-drift.ts'
import { Catalog } from '../install/catalog.ts'
import { Report } from '../sync-protocol.ts'
import type { ModelThread } from '../runtime/model-thread.ts'
import type { Prediction } from '#answers/outputs/predictions.ts'

const DAY = 86_400_000

let folder: string
let nowMs: number
let drift: PredictionDrift
const open = async (): Promise<PredictionDrift> => {
  const opened = new PredictionDrift({
    file: join(folder, 'drift.json'),
    now: () => nowMs,
    random: () => 0.5,
  })
  await opened.load()
  return opened
}
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tributary-drift-'))
  nowMs = Date.UTC(2026, 0, 1)
  drift = await open()
})
afterEach(async () => rm(folder, { recursive: true }))

const version = (number: number): ModelVersionManifest => ({
  namespace: 'city',
  name: 'traffic',
  uid: 'uid',
  version: number,
  created: '2026-01-01T00:00:00Z',
  model: { digest: `sha256:${number}`, size: 1 },
  metrics: {},
  participants: 0,
  samples: 0,
})
const V1 = version(1)

const output = (kind: Prediction['kind'], values: number[], name = 'y'): Prediction => ({
  name,
  kind,
  width: 1,
  values: Float64Array.from(values),
})

/** Builds predictions of classes 0 and 1. In every group of ten, the first `zeros` predictions are class 0. */
function classes(count: number, zeros: number): Prediction {
  return output(
    'class',
    Array.from({ length: count }, (_, index) => Number(index % 10 >= zeros)),
  )
}

/** Adds the predictions and advances the clock by a day. Then adds one more prediction, which closes that day. */
function predictForADay(predicted: Prediction, manifest = V1): void {
  drift.add({ manifest, predictions: [predicted], classOutput: undefined })
  nowMs += DAY
  drift.add({
    manifest,
    predictions: [{ ...predicted, values: predicted.values.slice(0, 1) }],
    classOutput: undefined,
  })
}

it("measures how far a day's class distribution differs from the first day's", () => {
  predictForADay(classes(1000, 5))
  expect(drift.getIndex(V1)).toBeUndefined()
  predictForADay(classes(1000, 7))
  expect(drift.getIndex(V1)).toBeCloseTo(0.17, 2)
  predictForADay(classes(1000, 5))
  expect(drift.getIndex(V1)).toBeCloseTo(0, 2)
})

it('uses the deciles of the first day as bins for numeric predictions', () => {
  const numbers = Array.from({ length: 1000 }, (_, index) => index / 10)
  predictForADay(output('number', numbers))
  predictForADay(output('number', numbers))
  expect(drift.getIndex(V1)).toBeCloseTo(0, 2)
  predictForADay(output('number', [NaN, ...numbers.map((number) => number + 50)]))
  expect(drift.getIndex(V1)).toBeGreaterThan(1)
})

it('extends a day until it has 1,000 predictions', () => {
  for (let day = 0; day < 3; day += 1) predictForADay(classes(400, 5))
  for (let day = 0; day < 2; day += 1) predictForADay(classes(400, 0))
  expect(drift.getIndex(V1)).toBeUndefined()
  predictForADay(classes(400, 0))
  expect(drift.getIndex(V1)).toBeGreaterThan(0.2)
})

it('computes no drift index before a day has passed, regardless of the number of predictions', () => {
  for (let hour = 0; hour < 23; hour += 1) {
    drift.add({ manifest: V1, predictions: [classes(2000, hour % 10)], classOutput: undefined })
    nowMs += DAY / 24
  }
  expect(drift.getIndex(V1)).toBeUndefined()
})

it('resumes after a restart and starts over for a new version', async () => {
  predictForADay(classes(1000, 5))
  await drift.save([V1])
  drift = await open()
  predictForADay(classes(1000, 0))
  expect(drift.getIndex(V1)).toBeGreaterThan(0.2)
  predictForADay(classes(1000, 0), version(2))
  expect(drift.getIndex(version(2))).toBeUndefined()
  expect(drift.getIndex(V1)).toBeUndefined()
})

it('drops the counts of removed models and tolerates a corrupt file', async () => {
  predictForADay(classes(1000, 5))
  await drift.save([])
  expect(await readFile(join(folder, 'drift.json'), 'utf8')).toBe('{}\n')
  await writeFile(join(folder, 'drift.json'), '{"city/traffic":')
  drift = await open()
  predictForADay(classes(1000, 5))
  expect(drift.getIndex(V1)).toBeUndefined()
})

it('monitors only the class output when the model has one', () => {
  const predicted = (zeros: number) => [output('number', [1, 2]), { ...classes(1000, zeros), name: 'label' }]
  for (const zeros of [5, 5, 0, 0]) {
    drift.add({ manifest: V1, predictions: predicted(zeros), classOutput: 'label' })
    // A client may request the other output alone, without the class output.
    drift.add({ manifest: V1, predictions: predicted(zeros).slice(0, 1), classOutput: undefined })
    nowMs += DAY
  }
  expect(drift.getIndex(V1)).toBeGreaterThan(0.2)
})

it('includes the drift index in the hub report once it is known', () => {
  const indexes: number[] = []
  const catalog = new Catalog({ setPeriod: () => {}, getIndex: () => indexes[0] })
  const thread = { alive: true } as Partial<ModelThread> as ModelThread
  catalog.activate({ manifest: V1, manifestDigest: 'sha256:m', thread })
  const getDetails = () => Report.parse({ models: catalog.report() }).models[0]?.details
  expect(getDetails()).not.toHaveProperty('drift')
  indexes.push(0.25)
  expect(getDetails()).toHaveProperty('drift', 0.25)
})

it('compares periods of the set length, each with 1,000 predictions, also after a restart', async () => {
  const predict = (value: number, count: number): void => {
    nowMs += 60_000
    const values = Float64Array.from({ length: count }, (_, at) => value + (at % 10))
    drift.add({
      manifest: V1,
      classOutput: undefined,
      predictions: [{ name: 'y', kind: 'number', width: 1, values }],
    })
  }
  drift.setPeriod(V1, 60)
  predict(0, 1)
  predict(0, 1000)
  await drift.save([V1])
  drift = await open()
  predict(100, 999)
  expect(drift.getIndex(V1)).toBeUndefined()
  predict(100, 1)
  expect(drift.getIndex(V1)).toBeGreaterThan(1)
  drift.setPeriod(V1, undefined)
  expect(drift.getIndex(V1)).toBeUndefined()
})
