// Simulates small campaigns, and checks their verdicts against the campaigns' own results.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { expect, it } from 'vitest'
import { type ShownVerdict, Verdict } from '#insights/verdict/verdict.ts'
import type { RunResult } from '../engine/engine.ts'
import { prepareSimulation } from '../prepare.ts'
import { simulate } from '../simulate.ts'
import { startCompiler } from '../testing/compiler-cache.ts'
import { THREAD_ENTRY } from '../testing/entry.ts'
import { type TestFolder, writeTestFolder } from '../testing/folder.ts'

async function judge(parts: TestFolder): Promise<Record<string, { run: RunResult; verdict?: ShownVerdict }>> {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'tributary-verdict-'))
  writeTestFolder(dir.path, parts)
  const verdicts = new Map<string, ShownVerdict>()
  const runs = await simulate(await prepareSimulation(dir.path), {
    pool: { entry: THREAD_ENTRY, threads: 1 },
    startCompiler,
    log: pino({ level: 'silent' }),
    onRound: () => undefined,
    judge: {
      entry: THREAD_ENTRY,
      onVerdict: ({ metadata }, verdict) => verdicts.set(metadata.name, verdict),
    },
    signal: new AbortController().signal,
  })
  return Object.fromEntries(runs.map((run) => [run.name, { run, verdict: verdicts.get(run.name)! }]))
}

const evaluation = { holdoutFraction: 0.5, split: 'Random', metrics: ['auc'] }
const aggregation = { clipping: { type: 'Fixed', fixed: { maximumNorm: 0.05 } } }
const privacy = { guarantee: { type: 'Nodes', epsilon: 8, delta: 1e-5, maxRounds: 3 } }

it('scores the rows that the nodes held out, and says what it cannot compare', async () => {
  const { best, noised, personal } = await judge({
    data: { a: 100, b: 60, tiny: 8, broken: 1 },
    rounds: {
      best: { evaluation, publish: 'BestRound', participants: { profiles: ['gateway'] } },
      noised: { aggregation, privacy },
      personal: { personalization: { type: 'Ditto', ditto: { lambda: 0.1 } } },
    },
  })
  const { evaluation: result, initial } = best?.run.round.status ?? {}
  const { overall, nodes, metric } = Verdict.parse(best?.verdict)
  expect([metric, overall.samples, overall.baseline]).toEqual(['auc', 80, 0.5])
  expect(overall.federated).toBeCloseTo(result?.metrics['auc'] ?? NaN, 5)
  expect(overall.start).toBeCloseTo(initial?.metrics['auc'] ?? NaN, 5)
  expect(overall.overAlone?.margin).toBeGreaterThan(0)
  expect(nodes.map(({ name, samples, skipped }) => [name, samples ?? skipped])).toEqual([
    ['a', 50],
    ['b', 30],
    ['tiny', 'NoSamples'],
    ['broken', 'NeverTrained'],
  ])
  expect(noised?.verdict).toMatchObject({ isStorable: false, scoredOn: 'HeldOut' })
  expect(personal?.verdict).toMatchObject({ notCompared: 'Personal', nodes: [] })
})

it('repeats only the rounds that a node trained in, for at most eight nodes', async () => {
  const onlyOne = { participants: { profiles: ['gateway'], perRound: 1 }, completion: { minUpdates: 1 } }
  const { sampled, all } = await judge({
    data: 400,
    fleet: 'devices: 10\ndata: { file: samples.csv, split: { type: Even } }',
    test: 200,
    rounds: {
      // The first round's model is that of its one node, which is not asked again.
      sampled: { ...onlyOne, evaluation, rounds: 2 },
      all: { participants: { profiles: ['gateway'] }, aggregation, privacy },
    },
  })
  const alone = sampled?.verdict?.nodes.flatMap((node) => node.alone ?? []) ?? []
  expect(alone).toHaveLength(2)
  expect(alone).toContainEqual(expect.closeTo(sampled?.run.rounds[0]?.test?.['auc'] ?? NaN, 6))
  const { overall, nodes, omittedNodes, scoredOn } = Verdict.parse(all?.verdict)
  expect([scoredOn, nodes.length, omittedNodes, overall.samples]).toEqual(['TestSet', 8, 2, 200])
  expect(overall.federated).toBeCloseTo(all?.run.final?.test?.['accuracy'] ?? NaN, 6)
  expect(overall.alone).toBeCloseTo(nodes.reduce((sum, node) => sum + (node.alone ?? NaN), 0) / 8, 9)
})
