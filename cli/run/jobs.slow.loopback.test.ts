// Runs small jobs from generated files with `tributary run`, and checks the output.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { int, ints } from '#training/graph/graph.ts'
import { filled, node, x } from '#training/testdata/models.ts'
import { ANOMALIES, EVALUATION, RARE_CLASS, REGRESSION, STATISTICS } from '../testing/job-folder.ts'
import { generateRows, noise, toCsv, toJsonLines, train, writeJob, type Job } from '../testing/job-folder.ts'
import { ProcessGroup } from '../testing/process-group.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'

const serving = { nodeSelector: {} }

let folder: string
let run: ProcessGroup | undefined
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-test-'))
})
afterEach(() => {
  run?.killAll()
  rmSync(folder, { recursive: true })
})

const read = (path: string): string => readFileSync(join(folder, path), 'utf8')

async function runToCompletion(...flags: string[]): Promise<string> {
  run = new ProcessGroup([CLI_PROGRAM, 'run', join(folder, 'job'), ...flags], folder, { TMPDIR: folder })
  expect(await run.ended, run.errors + run.output).toBe(0)
  return run.output
}

async function runJob(job: Job, ...flags: string[]): Promise<string> {
  writeJob(join(folder, 'job'), { ...job, modelSpec: { ...job.modelSpec, serving } })
  return await runToCompletion(...flags)
}

describe('tributary run', () => {
  it('trains and scores a model with several inputs on lists of different lengths', async () => {
    // Only the mask tells token 0 from padding, and padding would move the loads' mean far from 1000.
    const toRow = (index: number) => {
      const tokens = Array.from({ length: 1 + (index % 3) }, (_, at) => Number(noise(index, at) > 0))
      const loads = [1000 + noise(index, 5), 1000 - noise(index, 5)].slice(0, 1 + (index % 2))
      return { tokens, loads, label: tokens.filter((token) => token === 0).length + (loads[0] ?? 0) - 1000 }
    }
    const toLines = (first: number) =>
      Array.from({ length: 120 }, (_, row) => `${JSON.stringify(toRow(first + row))}\n`).join('')
    const model = {
      inputs: [
        { name: 'mask', type: 'bool', shape: ['batch', 3] },
        { name: 'ids', type: 'int64', shape: ['batch', 3] },
        x('batch', 2),
      ],
      initializers: { table: filled(0.5, 2), w: filled(0.1, 2, 1) },
      nodes: [
        node('Gather', ['table', 'ids'], 'values'),
        node('Cast', ['mask'], 'ones', { to: int(1) }),
        node('Mul', ['values', 'ones'], 'kept'),
        node('ReduceMean', ['kept'], 'mean', { axes: ints([1]) }),
        node('MatMul', ['x', 'w'], 'load'),
        node('Add', ['mean', 'load'], 'y'),
      ],
    } as const
    const inputs = [
      { name: 'ids', columns: [{ name: 'tokens', padding: { size: 3 } }] },
      { name: 'mask', maskOf: 'ids' },
      { name: 'x', columns: [{ name: 'loads', padding: { size: 2 }, scale: { type: 'Standard' } }] },
    ]
    const output = await runJob(
      {
        model,
        modelSpec: { inputs },
        rounds: { lists: train('MeanSquaredError', 0.2, { epochs: 5 }) },
        row: () => ({}),
        files: {
          'data/a/samples.csv': toLines(0),
          'data/b/samples.csv': toLines(1000),
          'test.jsonl': toLines(2000),
        },
      },
      '--skip-alone',
    )
    expect(Number(/ a, b: version 2, meanAbsoluteError ([\d.e-]+)/.exec(output)?.[1]), output).toBeLessThan(
      0.05,
    )
  })

  it('scores a model with a fixed batch size, and exits with 0 although nodes fail alone', async () => {
    const output = await runJob(
      {
        ...RARE_CLASS,
        model: { ...RARE_CLASS.model, inputs: [x(8, 2)] },
        rounds: { equal: { ...train('SoftmaxCrossEntropy', 0.3), completion: { minUpdates: 1 } } },
        files: {
          'data/b/samples.csv': 'p,q,label\n',
          'data/c/samples.csv': 'p,q,label\n1,1,ok\n',
          'test.jsonl': toJsonLines(generateRows(RARE_CLASS.row, 2001, 20)),
        },
      },
      '--plot=plot.svg',
    )
    const scores = 'accuracy 95.0 %, balancedAccuracy 50.0 %, macroF1 0.487\n'
    expect(output).toContain(`\n  a, b, c: version 2, ${scores}  most frequent class: ${scores}`)
    expect(output.match(/^ {2}class +labels /gm)).toHaveLength(1)
    expect(output).toContain('\n  warning: the model finds no test sample of class fraud (0 of 1)\n')
    expect(output).toMatch(
      /same test rows:\n {2}b: skipped: .+\n {2}a: accuracy 95.+\n {2}c: failed: DatasetMismatch: /,
    )
    expect(/<polyline points="([^"]*)"/.exec(read('plot.svg'))?.[1]?.split(' ')).toHaveLength(1 + 3)
  })

  it('trains on labels in the millions, and scores all of a large test set', async () => {
    const row = (index: number) => ({ p: noise(index), q: noise(index, 1), label: 4e6 + 1e6 * noise(index) })
    const files = { 'test.csv': toCsv(generateRows(row, 2000, 5100)) }
    const output = await runJob(
      {
        ...REGRESSION,
        row,
        rounds: { price: train('MeanSquaredError', 0.2) },
        files,
      },
      '--skip-alone',
    )
    expect(output).toMatch(/on 5100 test rows .*\n {2}a, b: version 2, meanAbsoluteError .*, r2 1\.000\n/)
  })

  it("rates an autoencoder's served anomaly scores", async () => {
    const output = await runJob(ANOMALIES)
    expect(output).toMatch(
      /\nauc \(higher is better\) on .*the test set:\n[^]*\n(overall|test set) +\d+ +0\.50+ [^]*Baseline: chance/,
    )
    expect(output).toMatch(
      /\n {2}a, b: version 2, meanSquaredError \S+, auc 1\.000, anomalies found 100\.0 %, false alarms \d\.\d %\n/,
    )
  })

  it('evaluates a version without training', async () => {
    const output = await runJob({ ...REGRESSION, rounds: { evaluate: EVALUATION } })
    expect(output).toContain('\nResults of evaluate, version 1 on all samples of 2 nodes:\n')
    expect(output).toContain('; the campaign only evaluates, so nothing was federated.\n')
  })

  it('computes statistics in a folder without a model, and saves the status', async () => {
    writeJob(join(folder, 'job'), { ...REGRESSION, rounds: { count: STATISTICS } })
    for (const name of ['1.json', 'model.onnx']) rmSync(join(folder, 'job', name))
    expect(await runToCompletion('--out=out')).toMatch(/\nStatistics of count:\n[^]*\b240\b/)
    expect(JSON.parse(read('out/count.status.json'))).toMatchObject({ phase: 'Completed', statistics: {} })
  })
})
