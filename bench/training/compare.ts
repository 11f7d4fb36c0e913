// Measures one case with Tributary and with each PyTorch mode. The runs alternate, so all see the same machine load. If
// a mode fails, the result row says so and the other modes still run.
import { loadavg } from 'node:os'

import { type Row, row } from '#build/report/rows.ts'
import type { TrainerProcess, Measurement } from './trainer-process.ts'

export interface Case {
  model: string
  optimizer: 'SGD' | 'Adam'
  batch: number
  threads: number
}

export interface Pair {
  ours: TrainerProcess
  peer: TrainerProcess
}

export interface CompareOptions {
  file: string
  /** Steps in the measured epoch. */
  steps: number
  /** The PyTorch modes to try. The fastest is reported. */
  ways: readonly string[]
  /** Name of the compared system in the report. */
  peer: string
  rounds: number
  /** Time budget. The first round always runs. Rounds 2 and 3 run unless twice the budget is already spent. */
  seconds: number
  /** Timeout for one measurement, including setup. */
  limitSeconds: number
  goal: number
}

interface Best extends Measurement {
  rounds: number
}

type Results = ReadonlyMap<string, Best | Error>

const OURS = 'ours'
/** A single measurement on a loaded machine is unreliable. */
const MIN_ROUNDS = 3

export async function compareSpeed(pair: Pair, testCase: Case, rules: CompareOptions): Promise<Row> {
  const results = new Map<string, Best | Error>()
  const begin = performance.now()
  const shouldContinue = (round: number): boolean => {
    const budgetUsed = (performance.now() - begin) / 1000 / rules.seconds
    return round === 0 || (round < rules.rounds && budgetUsed < (round < MIN_ROUNDS ? 2 : 1))
  }
  const names = [OURS, ...rules.ways]
  for (let round = 0; shouldContinue(round); round++) {
    for (const name of names) {
      const before = results.get(name)
      if (before instanceof Error) continue
      results.set(name, await measureOnce(pair, { ...rules, ...testCase, name }, before))
    }
    if (results.get(OURS) instanceof Error || rules.ways.every((mode) => results.get(mode) instanceof Error))
      break
  }
  return buildRow(testCase, rules, results)
}

type MeasureRequest = Pick<CompareOptions, 'file' | 'steps' | 'limitSeconds'> & Case & { name: string }

async function measureOnce(
  pair: Pair,
  request: MeasureRequest,
  before: Best | undefined,
): Promise<Best | Error> {
  const { name, model, optimizer, batch, steps, file, limitSeconds } = request
  const common = { model, optimizer, batch, steps }
  try {
    const now =
      name === OURS
        ? await pair.ours.measure({ ...common, file }, limitSeconds)
        : await pair.peer.measure({ ...common, way: name }, limitSeconds)
    return {
      cpu: Math.min(before?.cpu ?? Infinity, now.cpu),
      wall: Math.min(before?.wall ?? Infinity, now.wall),
      memory: now.memory,
      rounds: (before?.rounds ?? 0) + 1,
    }
  } catch (error) {
    return error instanceof Error ? error : new Error(String(error))
  }
}

function buildRow(testCase: Case, rules: CompareOptions, results: Results): Row {
  const { model, optimizer, batch, threads } = testCase
  const subject = {
    name: `${model}, ${optimizer}, batch ${batch}, ${threads} thread${threads > 1 ? 's' : ''} against ${rules.peer}`,
    goal: rules.goal,
  }
  const failed = [...results].flatMap(([name, result]) =>
    result instanceof Error ? [`${name}: ${result.message}`] : [],
  )
  const ours = results.get(OURS)
  const theirs = rules.ways.flatMap((mode) => {
    const result = results.get(mode)
    return result instanceof Error || !result ? [] : [result]
  })
  if (!ours || ours instanceof Error || theirs.length === 0) {
    return row({ ...subject, value: null, note: failed.join('; ') })
  }
  const time = threads === 1 ? 'cpu' : 'wall'
  const seconds = Math.min(...theirs.map((result) => result[time]))
  const figures = `${milliseconds(ours[time])} against ${milliseconds(seconds)} ms per step`
  const processor = Math.min(...theirs.map(({ cpu }) => cpu))
  const details = [
    `${threads === 1 ? 'processor' : 'wall'} time, best of ${ours.rounds}`,
    ...(threads === 1 ? [] : [`CPU time ${milliseconds(ours.cpu)} against ${milliseconds(processor)}`]),
    `load ${loadavg()[0]?.toFixed(1)}`,
  ]
  const note = [`${figures} (${details.join('; ')})`, ...failed].join('; ')
  return row({ ...subject, value: seconds / ours[time], note })
}

const milliseconds = (seconds: number): string =>
  seconds < 0.9995 ? (seconds * 1000).toPrecision(3) : (seconds * 1000).toFixed(0)

/** Compares peak memory, including the interpreter and libraries. Each process trains only one model. */
export async function compareMemory(pair: Pair, testCase: Case, rules: CompareOptions): Promise<Row> {
  const results = new Map<string, Best | Error>()
  for (const name of [OURS, 'eager']) {
    results.set(name, await measureOnce(pair, { ...rules, ...testCase, name }, undefined))
  }
  const ours = results.get(OURS)
  const peer = results.get('eager')
  const subject = {
    name: `peak memory, ${testCase.model}, ${testCase.optimizer}, batch ${testCase.batch}, against PyTorch`,
    goal: 2,
  }
  if (!ours || !peer || ours instanceof Error || peer instanceof Error) {
    const reasons = [ours, peer].flatMap((result) => (result instanceof Error ? [result.message] : []))
    return row({ ...subject, value: null, note: reasons.join('; ') })
  }
  const note = `${megabytes(ours.memory)} against ${megabytes(peer.memory)} MB`
  return row({ ...subject, value: peer.memory / ours.memory, note })
}

const megabytes = (bytes: number): string => (bytes / 1e6).toFixed(0)
