// Measures peak RSS while merging 25 and 200 spooled updates with each strategy. Small warm-up merges exclude one-time
// costs (JIT, young generation). Flower keeps all updates in memory, so it runs only if enough is free.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { STRATEGIES } from '#hub/testing/formulas.ts'
import { row, type Row } from '#build/report/rows.ts'
import { median } from '../statistics.ts'
import { Driver } from './driver.ts'
import { spoolUpdates } from './inputs.ts'
import type { MergingOptions } from './merging.ts'
import { buildOurProgram } from './program.ts'

const HERE = import.meta.dirname
const FEW = 25
const MANY = 200
const LARGE = 10_000_000
/** Small enough for all strategies to finish in minutes. Working memory is constant above 65,536 values. */
const SMALL = 500_000
const REPEATS = 5

export async function memoryRows(options: MergingOptions): Promise<Row[]> {
  const large = join(options.folder, 'large')
  const small = join(options.folder, 'small')
  await spoolUpdates(large, { updates: MANY, values: LARGE, distinct: 10 })
  await spoolUpdates(small, { updates: MANY, values: SMALL, distinct: 10 })
  const program = await buildOurProgram(options.folder)
  return [await compareWithFlower(options, program, large), ...(await measureStrategies(program, small))]
}

/** Runs the jobs in a new process and returns the peak RSS reported after the last job. */
async function measurePeak(
  program: string,
  args: readonly string[],
  jobs: readonly string[],
): Promise<number> {
  const driver = await Driver.start(program, args)
  try {
    for (const job of jobs.slice(0, -1)) await driver.request(job)
    const { peakBytes = Number.NaN } = await driver.request(jobs.at(-1) ?? '')
    return peakBytes
  } finally {
    await driver.stop()
  }
}

async function compareWithFlower({ python }: MergingOptions, program: string, folder: string): Promise<Row> {
  const ours = [program, String(MANY), String(LARGE), folder]
  const peakBytes = await measurePeak(process.execPath, ours, ['{"type":"FedAvg"}'])
  const updateBytes = MANY * LARGE * 4
  const available = await availableBytes()
  const measured = available > 1.5 * updateBytes
  const script = join(HERE, 'peers/merge.py')
  const flower = measured
    ? await measurePeak(python, [script, String(MANY), String(LARGE)], ['flowerHolding'])
    : updateBytes
  const megabytes = (bytes: number): string => `${Math.round(bytes / 1e6)} MB`
  const how = measured
    ? 'measured'
    : `the updates alone, all of which it holds; the machine had ${megabytes(available)} to give`
  return row({
    name: 'peak memory of FedAvg, 200 × 40 MB, against Flower, whole processes',
    value: flower / peakBytes,
    goal: 100,
    note: `${megabytes(peakBytes)} against ${megabytes(flower)} (${how})`,
  })
}

async function measureStrategies(program: string, folder: string): Promise<Row[]> {
  const rows: Row[] = []
  const all = [...STRATEGIES, { type: 'FedBuff', bufferSize: 10 }]
  for (const [type, strategy] of new Map(all.map((config) => [config.type, config]))) {
    const job = JSON.stringify(strategy)
    const [few, many] = await measureMedianPeaks(program, folder, job)
    rows.push(
      row({
        name: `peak memory of ${type}, 200 updates ÷ 25 updates`,
        value: many / few,
        goal: 1.02,
        direction: 'atMost',
        note: `${(many / 1e6).toFixed(1)} MB against ${(few / 1e6).toFixed(1)} MB, whole process, after small merges`,
      }),
    )
  }
  return rows
}

/** Alternates runs with few updates and runs with many. Returns the median peak RSS of each kind. */
async function measureMedianPeaks(program: string, folder: string, job: string): Promise<[number, number]> {
  const peaks: Record<number, number[]> = { [FEW]: [], [MANY]: [] }
  for (let turn = 0; turn < REPEATS; turn++) {
    for (const [updates, found] of Object.entries(peaks)) {
      const args = [program, updates, String(SMALL), folder]
      found.push(await measurePeak(process.execPath, args, [`warm ${job}`, job]))
    }
  }
  return [median(peaks[FEW] ?? []), median(peaks[MANY] ?? [])]
}

async function availableBytes(): Promise<number> {
  const kilobytes = /^MemAvailable:\s+(\d+) kB/m.exec(await readFile('/proc/meminfo', 'utf8'))?.[1]
  return Number(kilobytes ?? 0) * 1024
}
