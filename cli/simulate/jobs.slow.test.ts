// Simulates small jobs from generated files, and checks the output.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { describe, expect, it } from 'vitest'
import { startModelCompiler } from '#hub/compiler/compiler.ts'
import type { ShownVerdict } from '#insights/verdict/verdict.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import type { RunResult } from '#simulation/engine/engine.ts'
import { prepareSimulation } from '#simulation/prepare.ts'
import { renderPlot } from '#simulation/report/plot.ts'
import { formatResultsCsv } from '#simulation/report/report.ts'
import { simulate, type SimulationOptions } from '#simulation/simulate.ts'
import { int, ints } from '#training/graph/graph.ts'
import { InferenceSession, Tensor } from '#training/onnx/onnx-runtime.ts'
import { node, weight, x } from '#training/testdata/models.ts'
import { ANOMALIES, EVALUATION, RARE_CLASS, REGRESSION, STATISTICS } from '../testing/job-folder.ts'
import { generateRows, linearModel, noise, toCsv, train, writeJob, type Job } from '../testing/job-folder.ts'
import { formatSummary } from './summary.ts'
import { CLI_ENTRY } from '../testing/entry.ts'

const REGRESSION_TEST = { 'test.csv': toCsv(generateRows(REGRESSION.row, 2000, 30)) }

async function simulateJob(
  job: Job,
  judge?: SimulationOptions['judge'],
): Promise<{ runs: RunResult[]; output: string; warnings: string[] }> {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'tributary-job-'))
  writeJob(dir.path, job)
  const warnings: string[] = []
  const runs = await simulate(await prepareSimulation(dir.path), {
    pool: { entry: CLI_ENTRY, shardEntry: CLI_ENTRY, threads: 1 },
    startCompiler: (folder) => startModelCompiler({ entry: CLI_ENTRY, folder }),
    log: pino({ level: 'silent' }),
    onRound: () => undefined,
    onWarning: (warning) => warnings.push(warning),
    buildsModel: true,
    ...(judge && { judge }),
    signal: new AbortController().signal,
  })
  return { runs, output: formatSummary(runs).join('\n'), warnings }
}

async function predict(model: Uint8Array | undefined, row: number[]): Promise<number[]> {
  const session = await InferenceSession.create(model ?? new Uint8Array())
  const outputs = await session.run({ x: new Tensor('float32', Float32Array.from(row), [1, row.length]) })
  await session.release()
  return [...(outputs['y']!.data as Float32Array)]
}

const TAIL = { evaluation: { split: 'Tail' } }

describe('simulated jobs', () => {
  it('keeps the results of the other campaigns when one diverges, and names it', async () => {
    const rounds = {
      fast: { rounds: 9, ...train('MeanSquaredError', 4) },
      slow: train('MeanSquaredError', 0.1),
    }
    // Large test rows make the test loss overflow before the training loss does.
    const files = { 'test.csv': 'p,q,label\n1000,0,2000\n0,1000,-1000\n' }
    const { runs, output } = await simulateJob({ ...REGRESSION, rounds, files })
    expect(runs.map(({ round }) => round.status?.phase)).toEqual(['Failed', 'Completed'])
    expect(output).toMatch(/\nphase +Failed +Completed\n/)
    expect(output).toContain('warning: fast diverged: ')
    expect(runs[1]?.final?.test?.['r2']).toBeGreaterThan(0.9)
  })

  it('warns about a class that is never found, and names the devices that were left out', async () => {
    const files = { 'data/c/samples.csv': 'p,label\n1,ok\n2,ok\n3,ok\n' }
    const { output } = await simulateJob({
      ...RARE_CLASS,
      rounds: { equal: train('SoftmaxCrossEntropy', 0.3) },
      files,
    })
    expect(output).toMatch(/\n {2}metric +model +most frequent class +before round 1 +worst node/)
    expect(output).toMatch(/\n {2}fraud +2 +- +0\.000 +2 +0\n/)
    expect(output).toContain('warning: the model finds no held-out sample of class fraud (0 of 2)')
    expect(output).toContain('warning: NoBetterThanBaseline: ')
    expect(output).toMatch(/warning: c: left out: DatasetMismatch: .* 1 feature column/)
  })

  it("compares personal models on their nodes' samples, and says that the test set judges the global model", async () => {
    const personalization = { type: 'LocalParameters', localParameters: { names: ['layer.bias'] } }
    const row = (index: number) => ({ p: noise(index), q: noise(index, 1), label: index < 1000 ? 3 : -3 })
    const { runs, output } = await simulateJob({
      ...REGRESSION,
      row,
      files: { 'test.csv': toCsv(generateRows(row, 985, 30)) },
      rounds: { personal: { ...train('MeanSquaredError', 0.1), personalization } },
    })
    expect(output).toMatch(
      /\nloss after round +personal\nmodel, on held-out samples +personal\n(.*\n){2}3 +(0\.0|\S+e-)/,
    )
    expect(output).toContain('test set, global model')
    expect(runs[0]?.final?.test?.['loss']).toBeGreaterThan(8)
  })

  it('scores the final models on all of a large test set, and the curve on an even draw', async () => {
    // The last sixth of the labels is too high by 6, so a perfect model has a mean squared error of 6.
    const rows = Array.from({ length: 6000 }, (_, index) => REGRESSION.row(index)).map((row, index) =>
      index < 5000 ? row : { ...row, label: row.label + 6 },
    )
    const verdicts: ShownVerdict[] = []
    const { runs, output } = await simulateJob(
      {
        ...REGRESSION,
        rounds: { large: train('MeanSquaredError', 0.3) },
        files: { 'test.csv': toCsv(rows) },
      },
      { entry: CLI_ENTRY, onVerdict: (_, verdict) => verdicts.push(verdict) },
    )
    const truth = expect.closeTo(Math.sqrt(6), 3) as number
    expect(verdicts[0]?.overall).toMatchObject({ samples: 6000, federated: truth, alone: truth })
    const { rounds = [], final } = runs[0] ?? {}
    expect(final?.testStatus?.samples).toBe(6000)
    expect(final?.test?.['meanSquaredError']).toBeCloseTo(6, 3)
    expect(renderPlot(runs)).toContain(' (even draw)<')
    expect(rounds[2]?.test).toEqual(final?.test)
    expect(rounds[1]?.test?.['meanSquaredError']).toBeCloseTo(6, 1)
    expect(output).toContain(
      'an even draw of 5000 samples of the test set; round 3 and these results use all of it',
    )
  })

  it('publishes a coarse scale for a column in which one cell dominates, and warns about it', async () => {
    const columns = ['p', 'q'].map((name) => ({ name, scale: { type: 'Standard' } }))
    const { runs, output } = await simulateJob({
      ...REGRESSION,
      modelSpec: { inputs: [{ columns }] },
      rounds: { sparse: { ...train('MeanSquaredError', 0.01), rounds: 1 } },
      row: (index) => ({ p: index % 7, q: index === 17 ? 7731.94 : 0, label: index % 7 }),
    })
    expect(runs[0]?.round.status?.survey?.columns[1]).toMatchObject({ mean: 0, coarseNodes: 1 })
    expect(output).toContain('only a coarse mean and deviation for column "q", because')
    // Scripts read the columns by position. This is the header of 0.3.0, and new columns must follow it.
    expect(formatResultsCsv(runs)).toMatch(
      /^campaign,round,loss,meanAbsoluteError,meanSquaredError,r2,rootMeanSquaredError,seconds,sentBytes,fetchedBytes,updates,late,dropped,parameters,trainingLoss[,\n]/,
    )
  })

  it('surveys the labels of a forecast, and builds a model that returns raw units', async () => {
    const load = (index: number): number => 4e6 + 1e6 * Math.sin(index / 2)
    const scale = { type: 'Standard' }
    const { runs, output } = await simulateJob({
      model: linearModel(4, 2),
      modelSpec: {
        inputs: [{ columns: [{ name: 'label', scale }], window: { rows: 4, order: 'RowsFirst' } }],
        outputs: [{ column: 'label', ahead: 1, steps: 2, scale }],
      },
      rounds: { forecast: train('MeanSquaredError', 0.2, { epochs: 4 }) },
      row: (index) => ({ day: index, label: load(index) }),
    })
    expect(output).toMatch(/\n {2}metric +model +no change /)
    const [first = 0, second = 0] = await predict(runs[0]?.final?.model, [0, 1, 2, 3].map(load))
    expect([first / load(4), second / load(5)]).toEqual([expect.closeTo(1, 2), expect.closeTo(1, 2)])
  })

  it('stops after until.patience, and returns the model of the best round with publish BestRound', async () => {
    // The held-out rows contradict the training rows, so the first round is the best.
    const row = (index: number) => ({ p: 0, q: 0, label: index % 1000 < 96 ? 5 : -5 })
    const stopping = { rounds: 20, until: { metric: 'loss', patience: 2 }, publish: 'BestRound' }
    const rounds = { best: { ...train('MeanSquaredError', 0.01), ...stopping, ...TAIL } }
    const { runs, output } = await simulateJob({ ...REGRESSION, row, rounds })
    const all = runs[0]?.rounds ?? []
    const final = runs[0]?.final
    expect([all.length, final?.round]).toEqual([3, 1])
    expect(output).toContain('Results of best, round 1 ')
    const [prediction = NaN] = await predict(final?.model, [0, 0])
    expect((prediction + 5) ** 2).toBeCloseTo(all[0]?.metrics['loss'] ?? NaN, 2)
  })

  it('returns the model of the last finite round if the held-out loss overflows', async () => {
    // As the weight grows, the squared errors of the huge held-out rows exceed float32.
    const row = (index: number) =>
      index % 1000 < 96 ? { p: 1, q: 0, label: 5 } : { p: 4e18, q: 0, label: 0 }
    const rounds = { grow: { ...train('MeanSquaredError', 0.01), rounds: 5, publishAnyway: true, ...TAIL } }
    const { runs, output } = await simulateJob({ ...REGRESSION, row, rounds })
    const all = runs[0]?.rounds ?? []
    const final = runs[0]?.final
    const finite = all.filter(({ metrics }) => 'loss' in metrics)
    expect([all.length, finite.length < 5, final?.round]).toEqual([5, true, finite.length])
    expect(final?.model).toBeDefined()
    expect(output).toContain(`the last finite round is ${finite.length}`)
  })

  it('trains an autoencoder without labels, and rates it on a test set that marks anomalies', async () => {
    const { runs, output } = await simulateJob(ANOMALIES)
    expect(runs[0]?.final?.testStatus).not.toHaveProperty('anomalyThreshold')
    expect(output).toContain('; anomaly threshold ')
    expect(output).toMatch(/\n {2}test set: auc 1\.000, anomalies found 100\.0 %, false alarms \d\.\d %/)
  })

  it("leaves the data set's label columns out of a test set that marks anomalies", async () => {
    const { runs } = await simulateJob({
      ...ANOMALIES,
      modelSpec: { outputs: [{ reconstruct: true }] },
      dataset: { labelColumns: ['fault'] },
      row: (index) => ({ ...ANOMALIES.row(index), fault: 0 }),
      files: { 'test.csv': 'p,fault,q,label\n0.5,0,0.5,0\n1,7,-1,1\n' },
    })
    expect(runs[0]?.final?.anomalies).toMatchObject({ auc: 1 })
  })

  it('completes with one warning if a test set other than test.csv does not fit the model', async () => {
    const { runs, warnings } = await simulateJob({
      ...ANOMALIES,
      modelSpec: { outputs: [{ reconstruct: true }] },
      files: { 'test.jsonl': '{"id":1,"p":1,"q":1}\n' },
    })
    expect(runs[0]?.round.status?.phase).toBe('Completed')
    expect(runs[0]?.final).toMatchObject({ testStatus: undefined, anomalies: undefined })
    expect(warnings).toEqual([
      expect.stringMatching(/^test\.jsonl: not used for detect: the test set does not fit the model: /),
    ])
  })

  it('trains on a loss that the model computes, without labels', async () => {
    const nodes = [
      node('Sub', ['x', 'center.weight'], 'y'),
      node('ReduceSumSquare', ['y'], 'distance', { axes: ints([1]), keepdims: int(0) }),
    ]
    const { runs } = await simulateJob({
      model: {
        nodes,
        initializers: { 'center.weight': weight(2) },
        inputs: [x('batch', 2)],
        outputs: ['y', 'distance'],
      },
      dataset: { labelColumns: undefined },
      rounds: { center: train({ type: 'Model', model: { output: 'distance' } }, 0.1) },
      row: (index) => ({ p: 3 + 0.01 * noise(index), q: -2 }),
    })
    expect(await predict(runs[0]?.final?.model, [3, -2])).toEqual([
      expect.closeTo(0, 1),
      expect.closeTo(0, 1),
    ])
  })

  it('warns about a Tail split of rows sorted by label, and holds out every class with Stratified', async () => {
    const row = (index: number) => ({
      p: noise(index),
      q: index % 1000 < 96 ? -1 : 1,
      label: Number(index % 1000 >= 96),
    })
    const tail = { ...train('SoftmaxCrossEntropy', 0.3), ...TAIL }
    const rounds = { tail, stratified: { ...tail, evaluation: { split: 'Stratified' } } }
    const { runs, output } = await simulateJob({ model: linearModel(2, 2), row, rounds })
    expect(output.split('\nResults of ').map((part) => part.includes('sorted by label'))).toEqual([
      false,
      true,
      false,
    ])
    expect(runs[1]?.round.status?.evaluation?.classes?.map(({ recall }) => recall)).toEqual([1, 1])
  })

  it('does not count ignored labels', async () => {
    const row = (index: number) => ({
      p: noise(index),
      q: 0,
      label: index % 2 === 0 ? -100 : Number(noise(index) > 0),
    })
    const { runs } = await simulateJob({
      model: linearModel(2, 2),
      modelSpec: { outputs: [{ ignore: [-100] }] },
      row,
      rounds: { partial: train('SoftmaxCrossEntropy', 0.3) },
      files: { 'test.csv': toCsv(generateRows(row, 2000, 30)) },
    })
    expect(runs[0]?.final?.testStatus?.classes?.reduce((sum, { support }) => sum + support, 0)).toBe(15)
  })

  it('completes an Evaluation task without the metrics of a node that has one row', async () => {
    const files = { 'data/b/samples.csv': toCsv([{ p: 0, q: 0, label: 7731.5 }]) }
    const rounds = { evaluate: { ...EVALUATION, completion: { minUpdates: 2 } } }
    const { status } = (await simulateJob({ ...REGRESSION, rounds, files })).runs[0]!.round
    expect(status).toMatchObject({
      phase: 'Completed',
      metricCoverage: '1/2',
      evaluation: { samples: 120, withheld: { TooFewSamples: 1 } },
    })
    expect(status?.evaluation?.metrics['meanAbsoluteError']).toBeLessThan(10)
  })

  it('runs Evaluation and Statistics tasks', async () => {
    const rounds = { evaluate: EVALUATION, count: STATISTICS }
    const { runs, output } = await simulateJob({ ...REGRESSION, rounds, files: REGRESSION_TEST })
    expect(runs.map(({ round }) => round.status?.phase)).toEqual(['Completed', 'Completed'])
    expect(runs[0]?.round.status?.evaluation?.samples).toBe(240)
    expect(output).toContain('\nResults of evaluate, version 1 on all samples of 2 nodes:\n')
    expect(output).toMatch(/\nStatistics of count:\n[^]*\b240\b/)
  })

  it.each<[string, Partial<Job>, string]>([
    ['a data set without a label column', { dataset: { labelColumns: undefined } }, 'no label column is set'],
    ['an unreadable test set', { files: { 'test.csv': 'p,q\n1,2\n' } }, 'test.csv: '],
    [
      'a test set that does not fit the model',
      { files: { 'test.csv': 'p,label\n1,2\n' } },
      'does not fit the model',
    ],
    [
      'an Evaluation of a later version',
      { rounds: { later: { ...EVALUATION, task: { type: 'Evaluation', evaluation: { version: 2 } } } } },
      'a simulation has only version 1',
    ],
  ])('rejects %s as invalid input', async (_, changes, message) => {
    const failure = simulateJob({
      ...REGRESSION,
      rounds: { plain: train('MeanSquaredError', 0.1) },
      ...changes,
    })
    await expect(failure).rejects.toThrow(InvalidFolderError)
    await expect(failure).rejects.toThrow(message)
  })
})
