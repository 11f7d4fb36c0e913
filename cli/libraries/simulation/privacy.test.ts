import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { addComparisons } from './comparisons.ts'
import type { RunResult } from './engine/engine.ts'
import { prepareSimulation } from './prepare.ts'
import { formatPrivacy } from './report/privacy.ts'
import { simulate } from './simulate.ts'
import { startCompiler } from './testing/compiler-cache.ts'
import { type TestFolder, writeTestFolder } from './testing/folder.ts'
import { THREAD_ENTRY } from './testing/entry.ts'

const CLAIM = { epsilon: 8, delta: 1e-5, maxRounds: 3 }
const CLIPPING = { clipping: { type: 'Fixed', fixed: { maximumNorm: 0.05 } } }
const NODES = { rounds: 2, aggregation: CLIPPING, privacy: { guarantee: { type: 'Nodes', ...CLAIM } } }
const ROWS = {
  rounds: 2,
  evaluation: { split: 'Random' },
  privacy: { guarantee: { type: 'Rows', ...CLAIM, rows: { samplingRate: 0.5 } } },
}
const ALL = { participants: { profiles: ['gateway'] }, completion: { minUpdates: 3, deadlineSeconds: 300 } }
const MASKED = { ...ALL, aggregation: { maxSamples: 100 }, privacy: { secureAggregation: { minMembers: 3 } } }

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tributary-simulation-'))
})
afterEach(() => rm(folder, { recursive: true }))

async function run(rounds: TestFolder['rounds'], fleet = '', threads = 1) {
  writeTestFolder(folder, {
    rounds,
    data: 180,
    test: 30,
    fleet: `devices: 6\ndata: { file: samples.csv }\n${fleet}`,
  })
  const input = addComparisons(await prepareSimulation(folder))
  const runs = await simulate(input, {
    pool: { entry: THREAD_ENTRY, threads },
    startCompiler,
    log: pino({ level: 'silent' }),
    onRound: () => undefined,
    signal: new AbortController().signal,
  })
  expect(runs.map(({ round }) => round.status?.phase)).toEqual(runs.map(() => 'Completed'))
  return { runs, text: formatPrivacy(runs, input.comparisons).join('\n') }
}

it('shows what each guarantee costs beside one campaign without it, and is repeatable', async () => {
  const both = { ...ALL, rounds: 2, aggregation: CLIPPING, privacy: { ...NODES.privacy, ...MASKED.privacy } }
  // These settings need no change without a guarantee, so that Nodes and Rows share their comparison.
  const training = { loss: { type: 'SoftmaxCrossEntropy' }, optimizer: { type: 'SGD', learningRate: 0.05 } }
  const shared = { training, evaluation: ROWS.evaluation }
  const rounds = { both, nodes: { ...NODES, ...shared }, rows: { ...ROWS, ...shared } }
  const { runs, text } = await run(rounds)
  expect(runs.map(({ name }) => name)).toEqual(['both', 'nodes', 'rows', 'both-plain', 'nodes-plain'])
  expect(text).toMatch(
    /nodes \(Nodes, epsilon 8\): test accuracy [\d.]+, against [\d.]+ in nodes-plain: [\d.]+ points/,
  )
  expect(text).toMatch(/rows \(Rows, epsilon 8\): .* in nodes-plain[^]*no guarantee[^]*Secure aggregation/)
  expect(text.match(/rows.maximumNorm 1 clips \d+ % of \d+ measured samples/g)).toHaveLength(1)
  const measured = (gradientNorms: number[]) =>
    formatPrivacy(
      runs.map((each) => ({ ...each, gradientNorms })),
      new Map([['rows', 'nodes-plain']]),
    )[2]
  expect(measured(Array.from({ length: 100 }, (_, index) => index / 10))).toMatch(
    /clips 89 % of 100 measured samples\. .* tune the learning rate before the norm$/,
  )
  expect(measured([0.01, 0.02])).toMatch(/clips 0 % .*; try 0.02, which would clip 10 %$/)
  for (const norms of [
    [0, 0],
    [0.5, 1.5],
  ])
    expect(measured(norms)).toMatch(/ measured samples$/)
  for (const { final } of runs.slice(0, 3)) {
    expect([Object.keys(final?.metrics ?? {}), final?.trainingLoss]).toEqual([['accuracy'], undefined])
    expect(final?.metricError).toBeGreaterThan(0)
  }
  const digests = ({ final, gradientNorms }: RunResult) => [final?.parameters, final?.metrics, gradientNorms]
  expect((await run(rounds, '', 2)).runs.map(digests)).toEqual(runs.map(digests))
})

it('compares a sampling rate with ordinary training, and shows what the masks cut off', async () => {
  const sampled = {
    ...ALL,
    rounds: 2,
    training: {
      loss: { type: 'SoftmaxCrossEntropy' },
      optimizer: { type: 'SGD', learningRate: 3 },
      batchSize: 64,
    },
    evaluation: { holdoutFraction: 0.5, split: 'Random' },
    privacy: {
      guarantee: { type: 'Rows', ...CLAIM, rows: { samplingRate: 0.5, maximumNorm: 0.1 } },
      secureAggregation: { minMembers: 3, maxChange: 0.001 },
    },
  }
  const { runs, text } = await run({ sampled })
  const [own, plain] = runs
  expect(own?.final?.metricError).toBeGreaterThan(0)
  expect(own?.round.status?.privacy?.secureAggregation?.groups[0]?.clampedValues).toBeGreaterThan(0)
  expect(plain?.round.spec.training).toMatchObject({ optimizer: { learningRate: 0.05 }, batchSize: 32 })
  expect(text).toMatch(
    /sampled-plain and any nodes alone use SGD[^]*tune the learning rate[^]*set maxChange to 1/,
  )
})

it('rejects minRows before it simulates anything', async () => {
  const old = { privacy: { guarantee: { type: 'Rows', ...CLAIM, rows: { minRows: 64 } } } }
  await expect(run({ old })).rejects.toThrow('privacy.guarantee.rows.minRows is 64')
})

it('clips and caps updates, and gets the same mean with masks as without', async () => {
  const limited = { ...ALL, aggregation: { ...CLIPPING, maxSamples: 10 } }
  const { runs } = await run({ limited, masked: MASKED, plain: ALL })
  expect(runs[0]?.round.status?.history?.[0]?.clipping).toEqual({ norm: 0.05, clipped: 6, capped: 6 })
  const [clipped, masked, plain = NaN] = runs.map(({ final }) => final?.test?.['loss'])
  expect(masked).toBeCloseTo(plain, 5)
  expect(clipped).not.toBeCloseTo(plain, 2)
})

it('completes a masked campaign whose devices drop out', async () => {
  const fleet =
    'secondsPerStep: { median: 2, spread: 4 }\nbytesPerSecond: { median: 20 }\noffline: { share: 0.3, seconds: 60 }'
  const { runs } = await run({ masked: { ...MASKED, rounds: 6 } }, fleet)
  const updates = runs[0]?.rounds.map((round) => round.updates) ?? []
  expect(updates).toHaveLength(6)
  expect([3, 4, 5]).toContain(Math.min(...updates))
})
