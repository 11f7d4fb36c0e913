// Simulates small campaigns, and checks their verdicts against the campaigns' own results.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { expect, it } from 'vitest'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { containerRound, minimalRound } from '#crds/testing/manifests.ts'
import { toStorable } from '#insights/verdict/from-campaign.ts'
import { type ShownVerdict, FederationVerdict } from '#insights/verdict/verdict.ts'
import { sum } from '#util/sum.ts'
import type { RunResult } from '../engine/engine.ts'
import { prepareSimulation } from '../prepare.ts'
import { simulate } from '../simulate.ts'
import { startCompiler } from '../testing/compiler-cache.ts'
import { THREAD_ENTRY } from '../testing/entry.ts'
import { type TestFolder, writeTestFolder } from '../testing/folder.ts'
import { type CompletedCampaign, judgeCampaign } from './judge.ts'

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
  const { best, noised } = await judge({
    data: { a: 100, b: 60, tiny: 8, broken: 1 },
    rounds: {
      best: { evaluation, publish: 'BestRound', participants: { profiles: ['gateway'] } },
      noised: { aggregation, privacy },
    },
  })
  const { evaluation: result, initial } = best?.run.round.status ?? {}
  const { overall, nodes, metric } = FederationVerdict.parse(best?.verdict)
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
  expect(noised?.verdict?.explanation).toBeUndefined()
})

it("scores each node on its own rows beside a test set, and rebuilds the campaign's personal models", async () => {
  const own = { evaluation: { ...evaluation, metrics: ['loss'] }, participants: { profiles: ['gateway'] } }
  const until = { metric: 'auc', patience: 5 }
  const local = { type: 'LocalParameters', localParameters: { names: ['b*'] } }
  const all = await judge({
    data: { a: 100, b: 60, tiny: 8 },
    test: 200,
    inputs: [{ columns: [{ name: 'c' }, { name: 'a' }, { name: 'b' }] }],
    rounds: {
      global: own,
      ditto: { ...own, until, personalization: { type: 'Ditto', ditto: { lambda: 0.1 } } },
      local: { ...own, personalization: local, aggregation: { strategy: { type: 'Scaffold' } } },
    },
  })
  const { global: plain, ...personal } = all
  const { nodes, overall, own: pooled, explanation } = FederationVerdict.parse(plain?.verdict)
  const [a, b] = nodes.map((node) => node.own?.overAlone?.value ?? NaN) as [number, number]
  expect([pooled?.samples, pooled?.overAlone?.value]).toEqual([80, expect.closeTo((50 * a + 30 * b) / 80, 6)])
  expect([overall.samples, ...nodes.map(({ own }) => own?.samples)]).toEqual([200, 50, 30, undefined])
  expect(explanation?.inputs).toMatchObject({ samples: 200, shuffles: 10, total: 3 })
  const [first, second] = explanation?.inputs?.ranked ?? []
  // The label is the sign of column a.
  expect(first?.name).toBe('a')
  expect(first?.importance).toBeGreaterThan(5 * (second?.importance ?? NaN))
  expect(explanation?.twoClasses?.precisionRecall.at(-1)?.recall).toBe(1)
  expect(explanation?.confusion).toBeUndefined()
  for (const { verdict } of Object.values(personal))
    expect(verdict).toMatchObject({
      isPersonal: true,
      scoredOn: 'HeldOut',
      explanation: { inputs: { samples: 80 } },
    })
  for (const { run, verdict } of Object.values(all)) {
    const spread = run.round.status?.evaluation?.spread?.find(({ metric }) => metric === verdict?.metric)
    for (const { node, value } of [spread!.best, spread!.worst]) {
      const row = verdict?.nodes.find(({ name }) => name === node)
      expect((row?.own ?? row)?.federated).toBeCloseTo(value, 5)
    }
  }
})

it('explains the model of a single node, which has nothing to compare', async () => {
  const rounds = {
    one: { evaluation, participants: { profiles: ['gateway'] }, completion: { minUpdates: 1 } },
  }
  const { one } = await judge({ data: { a: 100 }, test: 200, rounds })
  const { notCompared, scoredOn, explanation } = FederationVerdict.parse(one?.verdict)
  expect([notCompared, scoredOn, explanation?.inputs?.samples]).toEqual(['OneNode', 'HeldOut', 50])
  expect(explanation?.inputs?.ranked[0]?.name).toBe('input 1')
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
  expect(FederationVerdict.safeParse(all?.verdict).success).toBe(false)
  const stored = FederationVerdict.parse(toStorable(all!.verdict!, { campaign: all!.run.round }))
  const { overall, nodes, omittedNodes, scoredOn, explanation } = stored
  expect([all?.verdict?.nodes[0]?.own?.samples, nodes.some(({ own }) => own)]).toEqual([8, false])
  expect([all?.verdict?.own?.samples, stored.own]).toEqual([64, undefined])
  expect(sum(explanation?.confusion?.flatMap(({ predicted }) => predicted) ?? [])).toBe(200)
  expect([scoredOn, nodes.length, omittedNodes, overall.samples]).toEqual(['TestSet', 8, 2, 200])
  expect(overall.federated).toBeCloseTo(all?.run.final?.test?.['accuracy'] ?? NaN, 6)
  expect(overall.alone).toBeCloseTo(nodes.reduce((sum, node) => sum + (node.alone ?? NaN), 0) / 8, 9)
})

it('scores no personal model that other samples would rebuild differently', async () => {
  const personalization = { type: 'Ditto', ditto: { lambda: 0.1 } }
  const round = { ...minimalRound(), spec: FederatedRoundSpec.parse(minimalRound({ personalization }).spec) }
  const merges = { rounds: new Map(), starts: new Map() }
  const completed = { round, merges, hasGrown: true } as unknown as CompletedCampaign
  expect(
    await judgeCampaign(completed, { entry: THREAD_ENTRY, signal: new AbortController().signal }),
  ).toMatchObject({
    verdict: { notCompared: 'Personal' },
    warnings: [expect.stringMatching(/because the data grew/)],
  })
})

it('compares trees with those that each node grows on its own weighted rows', async () => {
  const { trees } = await judge({
    data: { a: 200, b: 200, small: 40 },
    test: 200,
    inputs: [{ columns: ['a', 'b', 'c'].map((name) => ({ name })) }],
    outputs: [{ classes: ['0', '1'] }],
    weigh: (_file, row) => 1 + (row % 2),
    rounds: {
      trees: {
        trainer: { type: 'Trees', trees: { depth: 2 } },
        training: { loss: { type: 'SoftmaxCrossEntropy' }, classWeights: 'Balanced' },
        completion: { minUpdates: 3 },
        rounds: 4,
        until: { metric: 'loss', patience: 2 },
        evaluation,
      },
    },
  })
  const verdict = FederationVerdict.parse(trees?.verdict)
  const { overall, nodes, explanation } = verdict
  expect(verdict).toMatchObject({ metric: 'auc', scoredOn: 'TestSet', weights: 'Rough' })
  expect(overall.federated).toBeCloseTo(trees?.run.final?.testStatus?.metrics['auc'] ?? NaN, 5)
  // The small node has too few rows for a split, so its model is a constant.
  expect(nodes.map(({ alone = NaN }) => (alone > 0.9 ? 'good' : alone))).toEqual(['good', 'good', 0.5])
  expect([overall.start, verdict.remedy, explanation?.coefficients]).toEqual([
    undefined,
    undefined,
    undefined,
  ])
  expect(explanation?.inputs?.ranked[0]?.name).toBe('a')
  expect(explanation?.twoClasses).toBeDefined()
})

it('does not say that a comparison has failed if a container trainer reports no evaluation', async () => {
  const round = { metadata: { name: 'own' }, spec: FederatedRoundSpec.parse(containerRound().spec) }
  const completed = { round, nodes: [] } as unknown as CompletedCampaign
  const { verdict } = await judgeCampaign(completed, {
    entry: THREAD_ENTRY,
    threads: 1,
    signal: new AbortController().signal,
  })
  expect(verdict?.notCompared).toBe('ContainerTrainer')
})
