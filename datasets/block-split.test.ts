import { join } from 'node:path'

import fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { describeLoss } from '#federation/wire/reports/data-report.ts'
import { NO_BLOCKS } from '#federation/wire/reports/released-messages.ts'
import { Random } from '#training/random.ts'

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

const draw = (random: Random) => random.uint32() / 2 ** 32

/** Returns the time until the next row. */
const RHYTHMS = {
  regular: () => 1,
  jittering: (random: Random) => 0.8 + 0.4 * draw(random),
  random: (random: Random) => 0.01 - Math.log(1 - draw(random)),
  shifts: (_: Random, row: number) => (row % 80 === 0 ? 160 : 1),
  outages: (_: Random, row: number) => (row % 700 === 0 ? 5000 : 1),
}

describe('successive retrainings', () => {
  const history = fc.record({
    seed: fc.nat(),
    rhythm: fc.constantFrom(undefined, ...Object.values(RHYTHMS)),
    stepMs: fc.integer({ min: 10, max: HOUR_MS }),
    window: fc.constantFrom(1, 1, 2, 5, 12),
    fraction: fc.constantFrom(0.1, 0.2, 0.2, 0.4),
    firstRows: fc.integer({ min: 40, max: 1500 }),
    /** The rows that are kept, as a multiple of the first rows. */
    retention: fc.constantFrom(1, 1.5, Infinity),
    growths: fc.array(fc.constantFrom(0, 0.002, 0.02, 0.1, 0.2, 0.5), { minLength: 6, maxLength: 6 }),
  })

  it('never hold out a row that an earlier campaign has trained on, while rows arrive and expire', () => {
    fc.assert(
      fc.property(history, ({ seed, rhythm, stepMs, window, fraction, firstRows, retention, growths }) => {
        const random = new Random(seed, 0)
        const times = [START_MS + seed]
        const isTrained = new Uint8Array(5 * firstRows)
        let end = firstRows
        for (const [campaign, growth] of [0, ...growths].entries()) {
          end += Math.ceil(growth * firstRows)
          while (times.length < end)
            times.push(times.at(-1)! + stepMs * (rhythm?.(random, times.length) ?? 1))
          // Without a time column, a row is known only by its position, so none may expire.
          const first = rhythm ? Math.max(0, end - Math.ceil(retention * firstRows)) : 0
          const spans = rhythm || window > 1 ? toSpans(times.slice(first), window) : undefined
          const count = end - first - window + 1
          const { training, heldOut } = split(count, { spans, fraction, retrains: campaign > 0 })
          const getRows = (sample: number) => isTrained.subarray(first + sample, first + sample + window)
          for (const sample of training) isTrained.fill(1, first + sample, first + sample + window)
          expect(heldOut.find((sample) => getRows(sample).includes(1))).toBeUndefined()
          expect(Math.min(training.length, heldOut.length)).toBeGreaterThan(0)
        }
      }),
      { numRuns: 150 },
    )
  })
})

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

  it('holds out these rows of 200, as every later release must', () => {
    const { training, heldOut } = split(200)
    expect([...heldOut]).toEqual([160, 161, 171, 172, 173, 177, 178, 179, 189, 190, 191, 195, 196, 197])
    expect([...training.filter((row) => row >= 160)]).toEqual(
      range(7)
        .flatMap((block) => range(3, 162 + 6 * block))
        .filter((row) => row < 200),
    )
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
