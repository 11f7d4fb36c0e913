// Draws campaigns and tasks against a policy with minCount and a list of columns. Each passes through the site's review,
// the built-in engine and the site's filter, as in a site's processes.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, expect, it } from 'vitest'
import { readDatasetConfiguration } from '#data-readers/configuration.ts'
import { readDataset } from '#data-readers/dataset.ts'
import { countStatistics } from '#edge-agent/trainer/campaign-types/statistics.ts'
import { OnnxTrainer } from '#edge-agent/trainer/onnx/onnx-trainer.ts'
import { getEvaluationSettings, getDataSettings } from '#edge-agent/trainer/participant/job-settings.ts'
import { getStatisticsRequest } from '#federation/coordinator/plan/task.ts'
import { readWeighted } from '#federation/metrics/weights.ts'
import {
  type EvaluationResult,
  type ParticipantMessage,
  ParticipationService,
  SiteCampaign,
} from '#federation/wire/generated/tributary.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { getStatisticsDataConfig } from '#operator/federated-round/training-pod/statistics-config.ts'
import { compileTraining, readModel } from '#training/index.ts'
import { filled, modelBytes, node, weight, x } from '#training/testdata/models.ts'
import { filterOutgoing } from './link/filter.ts'
import { Refusal } from './refusal.ts'
import { locateDataset } from './review/dataset.ts'
import { checkRules } from './review/rules.ts'
import { getSitePaths } from './state.ts'
import { anAssignment } from './testing/assignments.ts'
import { toFacts } from './testing/facts.ts'
import { type TrainingJob, toTrainingJob } from './work/jobs.ts'

const MIN_COUNT = 8
const ROWS = 120
const dir = await mkdtemp(join(tmpdir(), 'tributary-guards-'))
const { signal } = new AbortController()
afterAll(() => rm(dir, { recursive: true }))

async function write(name: string, content: Uint8Array | string): Promise<string> {
  await writeFile(join(dir, name), content)
  return join(dir, name)
}

async function compile(type: 'MeanSquaredError' | 'SoftmaxCrossEntropy', outputs: number) {
  const initializers = { w: weight(1, outputs), b: filled(0, outputs) }
  const model = modelBytes({
    inputs: [x('batch', 1)],
    nodes: [node('Gemm', ['x', 'w', 'b'], 'y')],
    initializers,
  })
  const compiled = await compileTraining(readModel(model), {
    loss: { type },
    optimizer: { type: 'SGD' },
    batchSize: 32,
  })
  const graphs = {
    manifest: await write(`${type}.json`, JSON.stringify(compiled.manifest)),
    trainingStep: await write(`${type}.step`, compiled.trainingStep),
    evaluation: await write(`${type}.evaluation`, compiled.evaluation),
  }
  return { graphs, parameters: await write(`${type}.parameters`, compiled.initialParameters) }
}

/** The files differ only in the column that the policy does not list. The first row has nearly all of the weight `heavy`. */
const FILES = await Promise.all(
  [7, 11].map((secret) => {
    const rows = Array.from({ length: ROWS }, (_, id) =>
      [
        new Date(id * 60_000).toISOString(),
        Math.sin(id),
        100 + id,
        1 + (id % 2),
        id === 0 ? 1e6 : 1,
        1 + (id % secret),
      ].join(),
    )
    return write(`${secret}.csv`, ['time,dose,marker,even,heavy,secret', ...rows].join('\n'))
  }),
)
const POLICY = { columns: ['time', 'dose', 'marker', 'even', 'heavy'], require: { minCount: MIN_COUNT } }
const MODELS = {
  numbers: await compile('MeanSquaredError', 1),
  classes: await compile('SoftmaxCrossEntropy', 2),
}

const SECRET_USES = [
  { featureColumns: ['secret'] },
  { featureColumns: undefined },
  { weightColumn: 'secret' },
  { groupBy: ['secret'], splitsGroups: true },
  { rename: { dose: 'other', secret: 'dose' } },
  { csv: { header: ['time', 'secret', 'marker', 'even', 'heavy', 'dose'], skipLines: [1] } },
]

const rarely = <Value>(value: fc.Arbitrary<Value>) =>
  fc.oneof({ weight: 4, arbitrary: fc.constant(undefined) }, { weight: 1, arbitrary: value })
const Campaign = fc.record({
  task: fc.constantFrom('Training', 'Evaluation', 'Statistics'),
  /** A range keeps this many readings of `marker`. */
  kept: fc.oneof(fc.integer({ min: 1, max: 2 * MIN_COUNT }), fc.integer({ min: 1, max: ROWS })),
  isHeld: fc.boolean(),
  /** Makes two classes, of which the lower has at most this many readings. */
  below: fc.option(fc.integer({ min: 1, max: 60 }), { freq: 2, nil: undefined }),
  weightColumn: rarely(fc.constantFrom('even', 'heavy')),
  holdoutFraction: fc.constantFrom(0.05, 0.2, 0.5),
  minSamples: fc.constantFrom(MIN_COUNT, MIN_COUNT, 2 * MIN_COUNT, 2),
  secret: rarely(fc.constantFrom(...SECRET_USES)),
})
type Campaign = typeof Campaign extends fc.Arbitrary<infer Value> ? Value : never

function toAssignment({
  task,
  kept,
  isHeld,
  below,
  weightColumn,
  holdoutFraction,
  minSamples,
  secret,
}: Campaign) {
  const rules = {
    name: 'marker',
    validRange: { maximum: 99 + kept },
    ...(isHeld && { carryForwardSeconds: 1e6 }),
  }
  const statistics = {
    columns: [{ name: 'marker', binEdges: [100, 104, 150, 220] }],
    quantiles: [0.5],
    minCellCount: minSamples,
  }
  const labels = { labelColumns: ['marker'], ...(below && { labelLimits: [100 + below] }) }
  const read =
    task === 'Statistics'
      ? getStatisticsDataConfig(statistics)
      : { featureColumns: ['dose'], ...labels, weightColumn }
  const data = { ...read, time: { column: 'time' }, columns: [rules], minCellCount: 1, ...secret }
  const metrics = below ? ['macroF1', 'auc'] : ['r2']
  const notTraining = { rounds: undefined, training: undefined }
  const spec = {
    Training: {
      evaluation: { metrics, holdoutFraction, split: weightColumn === 'heavy' || below ? 'Tail' : 'Random' },
    },
    Evaluation: { ...notTraining, evaluation: { metrics }, task: { type: task } },
    Statistics: { ...notTraining, modelRef: undefined, task: { type: task, statistics } },
  }[task]
  return anAssignment({ ...spec, survey: { minSamples } }, { data })
}

/** Returns undefined if the site refuses the campaign. */
async function review(campaign: Campaign, path: string) {
  const facts = toFacts(toAssignment(campaign), { ...POLICY, path })
  try {
    checkRules(facts.policy, facts.proposal)
    const files = await locateDataset(facts.dataset, facts.proposal)
    const offer = SiteCampaign.create({ isParticipant: true, graphs: {} })
    return toTrainingJob({ ...facts, files }, offer, getSitePaths(dir, {}))
  } catch (error) {
    if (error instanceof Refusal) return undefined
    throw error
  }
}

const orReason = (error: unknown): string => {
  if (error instanceof TrainingFailure) return error.reason
  throw error
}

async function work({ below, task }: Campaign, { files, proposal: { plan }, minCount }: TrainingJob) {
  const readData = () => readDataset(readDatasetConfiguration(files.configuration, files.dir))
  const trainer = new OnnxTrainer({ readData })
  const request = getStatisticsRequest(plan)
  if (request)
    return {
      result: await countStatistics({ readData })
        .computeStatistics?.({ kind: 'statistics', request }, AbortSignal.any([]))
        .catch(orReason),
    }
  const { local } = plan.training
  const job = { ...MODELS[below ? 'classes' : 'numbers'], ...getDataSettings(local), state: {}, minCount }
  const output = {
    stateFolder: dir,
    outputFolder: dir,
    outputName: 'update',
    encoding: { transfer: '{}', seed: 0 },
  }
  const steps = {
    round: 1,
    epochs: 1,
    learningRate: 0.01,
    seed: 1,
    measureInitialLoss: true,
    serverControl: undefined,
  }
  const train = () => trainer.train({ kind: 'train', ...job, ...output, ...steps }, () => undefined, signal)
  return {
    update: task === 'Training' ? await train().catch(orReason) : undefined,
    result: await trainer
      .evaluate({ kind: 'evaluate', ...job, ...getEvaluationSettings(local) }, signal)
      .catch(orReason),
  }
}

async function run(campaign: Campaign, path: string) {
  const job = await review(campaign, path)
  if (job?.kind !== 'train') return undefined
  const { update, result } = await work(campaign, job)
  const reply = { kind: { $case: 'evaluation', value: result } }
  const { path: method } = ParticipationService.participate
  const sent = typeof result === 'string' ? undefined : filterOutgoing(method, reply, job.wording).message
  return {
    update,
    result: (sent as ParticipantMessage | undefined)?.kind?.value as EvaluationResult | undefined,
  }
}

/** Lists each thing that was sent, with the most readings that it can come from. */
function listReleases(campaign: Campaign, { update, result }: NonNullable<Awaited<ReturnType<typeof run>>>) {
  const { kept, below = 0, weightColumn } = campaign
  const { vectors } = readWeighted(result?.statistics?.values ?? {})
  const [, , summed = 0, , , ...bins] = vectors['0.0']?.values ?? []
  const classes = [Math.min(below, kept), kept - below].filter((size) => size > 0)
  const isTrained = typeof update === 'object'
  return Object.entries({
    update:
      isTrained && Math.min(weightColumn === 'heavy' ? 1 : kept, update.samples, campaign.below ?? kept),
    metrics: Object.keys(result?.metrics ?? {}).length > 0 && Math.min(kept, result!.samples),
    sums: 'errors' in vectors && Math.min(kept, result!.samples),
    classes: 'classes' in vectors && campaign.task === 'Evaluation' && Math.min(...classes),
    scores: 'positives.0' in vectors && 1,
    moments: summed > 0 && Math.min(kept, summed),
    bins: bins.some(Boolean) && Math.min(kept, ...bins.filter(Boolean)),
  }).flatMap(([what, readings]) => (readings === false ? [] : { what, readings }))
}

it('sends nothing that comes from fewer samples than minCount, or from a column that is not listed', async () => {
  const seen = new Set<string>()
  await fc.assert(
    fc.property(Campaign, async (campaign) => {
      const sent = await run(campaign, FILES[0]!)
      expect(await run(campaign, FILES[1]!)).toEqual(sent)
      const releases = sent ? listReleases(campaign, sent) : []
      expect(releases.filter(({ readings }) => readings < MIN_COUNT)).toEqual([])
      for (const { what } of releases) seen.add(what)
      if (sent?.update === 'DatasetTooSmall') seen.add('no update')
      if (sent?.result?.statistics?.withheld === 'TooFewSamples') seen.add('no metrics')
    }),
    { numRuns: 200 },
  )
  expect([...seen].sort()).toEqual([
    'bins',
    'classes',
    'metrics',
    'moments',
    'no metrics',
    'no update',
    'sums',
    'update',
  ])
})
