// Runs folders whose test set is an evaluator, and compares the scores with those of a simulation and of the test's own.
import { existsSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { minimalModel } from '#crds/testing/manifests.ts'
import { filled } from '#training/testdata/models.ts'
import { sum, sumBy } from '#util/sum.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'
import { EVALUATED, TEST_ROWS, writeCenter, writeEvaluatedJob } from '../testing/evaluator-folder.ts'
import { generateRows, RARE_CLASS, REGRESSION, train } from '../testing/job-folder.ts'
import { ProcessGroup } from '../testing/process-group.ts'
import { writeTrainerCampaign } from '../testing/trainer-folder.ts'

const model = {
  ...REGRESSION.model,
  initializers: { 'layer.weight': filled(0, 2, 1), 'layer.bias': filled(0, 1) },
}

let folder: string
let run: ProcessGroup | undefined
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-test-'))
})
afterEach(() => {
  run?.killAll()
  rmSync(folder, { recursive: true })
})

/** Saves the results in a directory named after the command. Only device a trains, because each pod is a process. */
async function complete(command: 'run' | 'simulate', ...flags: string[]): Promise<string> {
  rmSync(join(folder, 'job/data/b'), { recursive: true, force: true })
  const words = [CLI_PROGRAM, command, join(folder, 'job'), '--out', command, ...flags]
  run = new ProcessGroup(words, folder, { TMPDIR: folder })
  expect(await run.ended, run.errors + run.output).toBe(0)
  return run.output
}

const readStatus = (command: string, name: string) =>
  JSON.parse(readFileSync(join(folder, command, `${name}.status.json`), 'utf8')) as FederatedRoundStatus

const listScores = (command: string, name: string) =>
  readStatus(command, name)
    .history?.map(({ evaluators }) => evaluators)
    .toReversed()

/** With one device and one batch, a round is one step of gradient descent. */
function computeTestLosses(rounds: number, learningRate: number): number[] {
  const toSamples = (rows: typeof TEST_ROWS) =>
    rows.map(({ p, q, label }) => ({ x: [Number(p), Number(q), 1], y: Number(label) }))
  const training = toSamples(generateRows(REGRESSION.row, 0, 90))
  let weights = [0, 0, 0]
  const mean = (samples: typeof training, term: (error: number, x: number[]) => number): number =>
    sumBy(samples, ({ x, y }) => term(sum(x.map((value, at) => value * (weights[at] ?? 0))) - y, x)) /
    samples.length
  return Array.from({ length: rounds + 1 }, () => {
    const loss = mean(toSamples(TEST_ROWS), (error) => error ** 2)
    weights = weights.map(
      (weight, at) => weight - learningRate * mean(training, (error, x) => 2 * error * (x[at] ?? 0)),
    )
    return loss
  })
}

it('scores every round of a network and of trees as a simulation does, without changing the model', async () => {
  const { evaluators } = EVALUATED
  const plain = {
    ...train('MeanSquaredError', 0.2, { batchSize: 120 }),
    evaluation: { holdoutFraction: 0.25, split: 'Tail' },
  }
  const trees = {
    trainer: { type: 'Trees', trees: { depth: 2, histograms: 'Plain' } },
    training: { loss: { type: 'MeanSquaredError' } },
  }
  const rounds = {
    scored: { ...plain, evaluators },
    plain: { ...plain, modelRef: { name: 'twin' } },
    trees: { ...trees, evaluators, modelRef: { name: 'forest' } },
  }
  const job = join(folder, 'job')
  const inputs = [{ columns: [{ name: 'p' }, { name: 'q' }] }]
  writeEvaluatedJob(job, { model, rounds, modelSpec: { inputs } })
  for (const name of ['twin', 'forest'])
    writeFileSync(join(job, `${name}.json`), JSON.stringify(minimalModel({ inputs }, name)))
  const output = await complete('run', '--skip-alone')
  expect(output).toContain('2 devices on this machine: a, test (only evaluates)')
  expect(output.match(/^scored: round \d has loss [\d.]+ on 40 samples of 1 evaluator$/gm)).toHaveLength(3)
  const base = readStatus('run', 'scored').evaluators?.base
  const losses = [base, ...(listScores('run', 'scored') ?? []).map((scores) => scores?.metrics)].map(
    (metrics) => metrics?.['loss'],
  )
  expect(losses).toEqual(computeTestLosses(3, 0.2).map((loss) => expect.closeTo(loss, 4) as number))
  const [scored, twin] = ['digits', 'twin'].map((name) => readFileSync(join(folder, 'run', `${name}.onnx`)))
  expect(scored).toEqual(twin)

  await complete('simulate', '--skip-alone')
  for (const name of ['scored', 'trees']) {
    expect(listScores('simulate', name)).toEqual(listScores('run', name))
    expect(readStatus('simulate', name).evaluators).toEqual(readStatus('run', name).evaluators)
  }
  // The trees replace the network, which is therefore the base of both campaigns.
  expect(readStatus('run', 'trees').evaluators).toMatchObject({
    samples: 40,
    improved: true,
    base: { loss: base?.['loss'] },
  })
})

it('gives trees with class weights the same loss as a result and as the base version', async () => {
  const trees = {
    rounds: 1,
    trainer: { type: 'Trees', trees: { depth: 2, histograms: 'Plain' } },
    training: { loss: { type: 'SoftmaxCrossEntropy' }, classWeights: 'Balanced' },
    evaluators: EVALUATED.evaluators,
  }
  // Only with other shares of the classes than in training do their weights change the mean much.
  const files = { 'test.csv': `p,q,label\n${'0.5,0.5,fraud\n0,1,ok\n'.repeat(10)}` }
  const modelSpec = { ...RARE_CLASS.modelSpec, inputs: [{ columns: [{ name: 'p' }, { name: 'q' }] }] }
  writeEvaluatedJob(join(folder, 'job'), { ...RARE_CLASS, modelSpec, rounds: { trees }, files })
  await complete('simulate', '--skip-alone')
  const { loss = NaN } = readStatus('simulate', 'trees').evaluators?.metrics ?? {}
  renameSync(join(folder, 'simulate/trees.onnx'), join(folder, 'job/model.onnx'))
  await complete('simulate', '--skip-alone')
  expect(readStatus('simulate', 'trees').evaluators?.base?.['loss']).toBeCloseTo(loss, 4)
})

it('saves and judges no result that is worse than the base version, and neither does a simulation', async () => {
  const evaluators = { profiles: ['center'], mustImprove: true }
  const rounds = { worse: { ...train('MeanSquaredError', 0.1), rounds: 1, evaluators } }
  // Training moves the prediction for this row from 0 towards 3.
  const files = { 'test.csv': `p,q,label\n${'1,-1,0\n'.repeat(20)}` }
  writeEvaluatedJob(join(folder, 'job'), {
    model,
    rounds,
    files,
    modelSpec: { serving: { nodeSelector: {} } },
  })
  for (const command of ['run', 'simulate'] as const) {
    const output = await complete(command)
    expect(output).toContain('worse has no model to save and no verdict: round 1 was not published')
    expect(output).not.toContain('Verdict of')
    expect(readStatus(command, 'worse')).toMatchObject({
      phase: 'Completed',
      evaluators: { improved: false },
    })
    expect(['digits', 'worse'].filter((name) => existsSync(join(folder, command, `${name}.onnx`)))).toEqual(
      [],
    )
  }
})

it("scores a container trainer's model on test.csv", async () => {
  const job = join(folder, 'job')
  writeTrainerCampaign(job, { round: { evaluators: { profiles: ['center'], mustImprove: true } } })
  const datasets = [{ name: 'numbers', hostPath: '/srv/center/number.own', allowTrainers: true }]
  writeCenter(join(job, 'manifests'), { datasets })
  writeFileSync(join(job, 'test.csv'), '10')
  const output = await complete('run', '--allow-trainer')
  // The mean moves from 0 halfway to 2 in each round.
  expect(listScores('run', 'mean')?.map((scores) => scores?.metrics['loss'])).toEqual([81, 72.25])
  expect(readStatus('run', 'mean')).toMatchObject({ modelVersion: 'v2', evaluators: { base: { loss: 100 } } })
  expect(output).toMatch(/^mean: round 1 has loss 81 /m)
})

it('says in the verdict against training alone that the test set chose the round', async () => {
  const evaluators = { profiles: ['center'], chooseRound: true }
  const rounds = { chosen: { ...train('MeanSquaredError', 0.1), publish: 'BestRound', evaluators } }
  writeEvaluatedJob(join(folder, 'job'), { model, rounds })
  // A comparison needs two devices that train.
  renameSync(join(folder, 'job/data/b'), join(folder, 'job/data/c'))
  const output = (await complete('simulate')).replaceAll(/\s+/g, ' ')
  expect(output).toContain("The evaluators' data chose the round.")
  expect(output).toContain("If the test set is the evaluators' data, its scores are slightly optimistic")
})
