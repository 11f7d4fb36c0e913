import { join } from 'node:path'

import { describe, expect, it } from 'vitest'

import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { describeLoss } from '#federation/wire/reports/data-report.ts'
import { NO_BLOCKS } from '#federation/wire/reports/released-messages.ts'

import { DatasetConfiguration } from './configuration.ts'
import { readDataset } from './dataset.ts'
import { splitFiles } from './folders/split-files.ts'
import { createFolder } from './folders/testing/folder.ts'
import { type Split, splitIndices } from './split.ts'
import { toSampleSet } from './table-set.ts'
import { aManifest } from './testing/models.ts'

const ORIGINAL = { fraction: 0.2, kind: HoldoutSplit.TAIL, seed: 1 }
const COPY = { ...ORIGINAL, retrains: true }
const START_MS = 1.7e12
const HOUR_MS = 3_600_000

const split = (count: number, settings: Partial<Split> = {}) =>
  splitIndices({ count, labels: new Float32Array() }, { ...COPY, ...settings }, 'a.csv')
const range = (count: number, first = 0) => Array.from({ length: count }, (_, at) => first + at)

/** The windows of `rows` consecutive times. */
function toSpans(times: readonly number[], rows = 1): Float64Array {
  return new Float64Array(2 * (times.length - rows + 1)).map(
    (_, at) => times[(at >> 1) + (at % 2) * (rows - 1)]!,
  )
}

/** Lists the lengths of the runs of consecutive indices. */
function listRuns(samples: Uint32Array): number[] {
  const firsts = range(samples.length).filter((at) => samples[at - 1] !== samples[at]! - 1)
  return firsts.map((first, run) => (firsts[run + 1] ?? samples.length) - first)
}

describe('a retraining', () => {
  const minutes = (count: number) => range(count).map((row) => START_MS + 60_000 * row)

  it.each([
    { name: 'rows without times', count: 1000, spans: undefined },
    { name: 'rows with times', count: 1000, spans: toSpans(minutes(1000)) },
    { name: 'windows', count: 4991, spans: toSpans(minutes(5000), 10) },
    { name: 'three devices', count: 3000, spans: toSpans(minutes(1000).flatMap((t) => [t, t + 2, t + 5])) },
    { name: 'rows after an unset clock', count: 1000, spans: toSpans([...range(20), ...minutes(980)]) },
  ])('trains on and holds out the newest twentieth of $name', ({ count, spans }) => {
    const { training, heldOut, report } = split(count, { spans })
    const shareOfNewest = (samples: Uint32Array) =>
      samples.filter((sample) => sample >= 0.95 * count).length / (0.05 * count)
    expect(shareOfNewest(training)).toBeGreaterThan(0.25)
    expect(shareOfNewest(heldOut)).toBeGreaterThan(0.15)
    expect(training.length + heldOut.length + (report?.skipped.betweenBlocks ?? 0)).toBe(count)
    expect(report?.notes).toEqual([])
  })

  it('holds out every other block of the tail, and trains on the rest', () => {
    const { training, heldOut } = split(200)
    expect([...heldOut]).toEqual(range(40, 160).filter((row) => row % 6 >= 3))
    expect([...training.filter((row) => row >= 160)]).toEqual(range(40, 160).filter((row) => row % 6 < 3))
  })

  it('has long blocks in a large data set, so that few held-out rows have a trained neighbor', () => {
    expect(listRuns(split(100_000).heldOut).slice(1, -1)).toEqual(new Array(40).fill(243))
  })

  it.each([30, 90, 365])('trains on and holds out rows of the last day, after %i days', (days) => {
    const count = 48 * days
    for (const shift of range(9)) {
      const spans = toSpans(range(count, 48 * shift).map((at) => START_MS + (at * HOUR_MS) / 2))
      const { training, heldOut } = split(count, { spans })
      expect(Math.min(training.at(-1)!, heldOut.at(-1)!)).toBeGreaterThanOrEqual(count - 48)
    }
  })

  it.each([30, 60, 120, 400])('trains on and holds out every hour of the day, with %i days', (days) => {
    const { training, heldOut } = split(24 * days, {
      spans: toSpans(range(24 * days).map((at) => at * HOUR_MS)),
    })
    const countHours = (samples: Uint32Array) => new Set(samples.map((sample) => sample % 24)).size
    expect(countHours(training.filter((sample) => sample >= 0.8 * 24 * days))).toBe(24)
    expect(countHours(heldOut)).toBe(24)
  })

  it('trains and evaluates on any small data set, and reports if it cannot train on the tail', () => {
    for (const count of range(60, 2)) {
      const { training, heldOut, report } = split(count)
      const isOnTail = training.length > split(count, { retrains: false }).training.length
      expect(Math.min(training.length, heldOut.length)).toBeGreaterThan(0)
      expect(report?.notes).toEqual(isOnTail ? [] : [expect.stringContaining(NO_BLOCKS)])
      expect(isOnTail).toBe(count > 30)
    }
  })

  it('keeps the frames that share a delayed label on one side', () => {
    const times = Float64Array.from(minutes(2000), (time) => time / 1000)
    const labelRows = times.map((_, frame) => Math.floor(frame / 10))
    const files = { path: 'frames', names: times, contents: times, labels: undefined, times, labelRows }
    const { training, heldOut } = splitFiles(files, COPY, new Float64Array())
    const listLabels = (frames: Uint32Array) => new Set(Array.from(frames, (frame) => labelRows[frame]))
    expect(training.at(-1)).toBeGreaterThan(1900)
    expect(listLabels(training).intersection(listLabels(heldOut))).toEqual(new Set())
  })

  it.each([{ kind: HoldoutSplit.RANDOM }, { fraction: 0 }, { fraction: 1 }])(
    'keeps the split with %j',
    (settings) => {
      expect(split(1000, settings)).toEqual(split(1000, { ...settings, retrains: false }))
    },
  )

  it('surveys its training samples, and counts unused windows without a warning', async () => {
    const lines = range(1000).map((row) => `${new Date(START_MS + row * 1000).toISOString()},${row},1`)
    const path = join(createFolder({ 'a.csv': `at,x,y\n${lines.join('\n')}\n` }), 'a.csv')
    const window = { rows: 3, order: 'RowsFirst' }
    const settings = { path, labelColumns: ['y'], featureColumns: ['x'], time: { column: 'at' }, window }
    const data = toSampleSet(await readDataset(DatasetConfiguration.parse(settings)))
    const { training, heldOut } = await data.divide(aManifest({ input: [3], label: [1] }), COPY)
    const samples = training.length + heldOut.length
    expect(training.length).toBeGreaterThan(850)
    expect(await data.summarize(COPY, { minimum: 1, columns: 1 })).toMatchObject({ samples: training.length })
    expect(data.getReport()).toMatchObject({ samples, skipped: { betweenBlocks: 998 - samples }, notes: [] })
    expect(describeLoss(data.getReport())).toBeUndefined()
  })
})
