// Simulates campaigns in which one device has a bad file.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { expect, it } from 'vitest'
import { startModelCompiler } from '#hub/compiler/compiler.ts'
import type { RunResult } from '#simulation/engine/engine.ts'
import { prepareSimulation } from '#simulation/prepare.ts'
import { simulate } from '#simulation/simulate.ts'
import { CLI_ENTRY } from '../testing/entry.ts'
import { generateRows, type Job, REGRESSION, toCsv, train, writeJob } from '../testing/job-folder.ts'
import { LABEL_CODE } from '#data-readers/error-codes.ts'

type Row = ReturnType<Job['row']>

const NETWORK = { rounds: 4, ...train('MeanSquaredError', 0.1) }
const STANDARD = { type: 'Standard' }
const SCALED = {
  inputs: [{ columns: ['p', 'q'].map((name) => ({ name, scale: STANDARD })) }],
  outputs: [{ scale: STANDARD }],
}

/** Devices a and b are sound. */
async function simulateWith(
  devices: readonly string[],
  spoil: (row: Row, index: number) => Row,
  job: Pick<Job, 'rounds' | 'modelSpec'>,
): Promise<RunResult[]> {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'tributary-bad-file-'))
  const bad = toCsv(generateRows(REGRESSION.row, 3000).map(spoil))
  const files = {
    ...Object.fromEntries(devices.map((device) => [`data/${device}/samples.csv`, bad])),
    'test.csv': toCsv(generateRows(REGRESSION.row, 2000)),
  }
  writeJob(dir.path, { ...REGRESSION, ...job, files })
  return await simulate(await prepareSimulation(dir.path), {
    pool: { entry: CLI_ENTRY, shardEntry: CLI_ENTRY, threads: 1 },
    startCompiler: (folder) => startModelCompiler({ entry: CLI_ENTRY, folder }),
    log: pino({ level: 'silent' }),
    onRound: () => undefined,
    onWarning: () => undefined,
    signal: new AbortController().signal,
  })
}

const swap = ({ p = 0, q = 0, label = 0 }: Row): Row => ({ q, p, label })

it('skips the error codes of an input and of the label, in training and in the metrics', async () => {
  const codes = (row: Row, index: number): Row => ({
    ...row,
    ...(index % 20 === 3 && { p: 999_999 }),
    ...(index % 20 === 9 && { label: -9999 }),
  })
  const trees = {
    rounds: 12,
    training: { loss: { type: 'MeanSquaredError' } },
    completion: { minUpdates: 3 },
    trainer: { type: 'Trees', trees: { learningRate: 0.5 } },
  }
  const runs = await simulateWith(['c'], codes, { modelSpec: SCALED, rounds: { network: NETWORK, trees } })
  expect(runs).toHaveLength(2)
  for (const { round, final } of runs) {
    expect(final?.test?.['r2']).toBeGreaterThan(0.8)
    expect(round.status?.evaluation?.metrics['r2']).toBeGreaterThan(0.8)
    expect(round.status?.data?.skipped).toEqual({ absurdValue: round.metadata.name === 'trees' ? 8 : 12 })
    expect(round.status?.outliers).toMatchObject([
      { node: 'c', message: expect.stringContaining('column "p"') as string },
    ])
    expect(round.status?.data?.notes).toMatchObject([{ node: 'c', message: LABEL_CODE }])
  }
})

it('leaves out a device with another column order, and publishes no round that it spoiled', async () => {
  const rounds = { each: { ...NETWORK, publish: 'EveryRound' }, single: { ...NETWORK, rounds: 1 } }
  const [each, single] = await simulateWith(['c'], swap, { rounds })
  expect(each?.final?.test?.['r2']).toBeGreaterThan(0.99)
  expect(each?.round.status).toMatchObject({
    phase: 'Completed',
    participants: [{ node: 'c', reason: 'DatasetMismatch' }],
    outliers: [{ node: 'c', message: expect.stringContaining('the model expects, as on a, b') as string }],
  })
  expect(single?.round.status?.conditions).toContainEqual(
    expect.objectContaining({ type: 'Failed', reason: 'MixedColumns' }),
  )
  expect(single?.round.status?.modelVersion).toBeUndefined()
})

it('fails if no column order has a majority', async () => {
  const [run] = await simulateWith(['c', 'd'], swap, {
    rounds: { tie: { ...NETWORK, publish: 'EveryRound' } },
  })
  expect(run?.round.status?.conditions).toContainEqual(
    expect.objectContaining({
      type: 'Failed',
      message: expect.stringContaining('no order has a majority') as string,
    }),
  )
  expect(run?.round.status?.modelVersion).toBeUndefined()
})
