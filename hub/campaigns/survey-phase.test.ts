import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { Registry } from 'prom-client'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { referenceKernels } from '#kernels/reference-kernels.ts'
import type { CompileSettings, ModelCompiler } from '#federation/coordinator/compiler.ts'
import { validateCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import { recordFailure, recordSummary } from '#federation/coordinator/nodes/node-reports.ts'
import { hubMetrics } from '#federation/coordinator/server/metrics.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { SpareFiles } from '#federation/coordinator/store/spare-files.ts'
import { campaignPlan, tierNode } from '#federation/coordinator/testing/plans.ts'
import { computeAssignment } from '#federation/coordinator/nodes/assignment.ts'
import { Campaigns } from './campaigns.ts'
import { buildCampaignState } from './campaign-state.ts'
import { HubStages } from './hub-stages.ts'

const DATA = '{"columns":[{"name":"a","learnt":{"scale":true}}]}'
const planned = campaignPlan()
const training = { ...planned.training!, survey: { minimumSamples: 5, columns: 1, classes: 0 } }
const plan = validateCampaignPlan({ ...planned, training })
const summary = (mean: number, samples = 10) => ({
  round: 1,
  samples,
  columns: samples === 0 ? [] : [{ count: samples, mean, squares: 0, missing: 0 }],
  classes: [],
})

let directory: string
let hub: Awaited<ReturnType<typeof open>>
let now: number
let compilations: CompileSettings[]
let unlearnt: string | undefined

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-survey-'))
  ;[now, compilations, unlearnt] = [1_000, [], DATA]
  hub = await open()
  await hub.campaigns.apply(plan)
  await hub.settle()
})
afterEach(async () => {
  await hub.campaigns.stop()
  await rm(directory, { recursive: true, force: true })
})

/** Opens the hub's campaigns with a fake compiler that records its calls. */
async function open() {
  const blobs = new BlobStore(directory)
  const spares = new SpareFiles(directory)
  await blobs.open()
  await spares.open()
  const model = await blobs.put(Buffer.from('model'))
  const clock = { now: () => now }
  const made = { trainableCount: 1, tensors: [{ shape: [1], trainable: true }], parameters: Buffer.alloc(4) }
  const compiler = {
    compile: async (_file: string, settings: CompileSettings) => {
      compilations.push(settings)
      const [manifest, trainingStep, evaluation] = ['m', 't', 'e'].map((text) => Buffer.from(text))
      return Promise.resolve({ ...made, manifest, trainingStep, evaluation, model: Buffer.from('scaled') })
    },
  } as Partial<ModelCompiler> as ModelCompiler
  const shared = {
    spares,
    clock,
    logger: pino({ level: 'silent' }),
    metrics: hubMetrics(new Registry(), () => new Map()),
  }
  const baseVersion = () => ({ version: 1, ...model, unlearnt })
  const versions = { baseVersion, published: () => undefined }
  const stages = new HubStages({ ...shared, blobs, compiler, kernels: referenceKernels, ...versions })
  const campaigns = new Campaigns(directory, { ...shared, stages, sweep: () => undefined }, () => undefined)
  await campaigns.load()
  return { campaigns, settle: async () => campaigns.settle(plan.uid) }
}

function campaign() {
  const found = hub.campaigns.get(plan.uid)
  if (!found) throw new Error('the campaign is gone')
  return found
}

const assignmentKind = (node: string) => computeAssignment(campaign(), node).kind?.$case
const state = () => buildCampaignState(campaign(), undefined, 0)

describe('survey phase', () => {
  it('surveys the nodes first and compiles with their statistics', async () => {
    expect([assignmentKind('a'), assignmentKind('b')]).toEqual(['survey', 'survey'])
    await recordSummary(campaign(), 'a', summary(2))
    await hub.settle()
    expect([assignmentKind('a'), assignmentKind('b')]).toEqual(['idle', 'survey'])
    expect(state().current).toMatchObject({ phase: 'SURVEYING', received: 1, wanted: 2 })
    // A node's second summary is ignored.
    await recordSummary(campaign(), 'a', summary(50))
    now = 31_000
    await recordSummary(campaign(), 'b', summary(4, 30))
    await hub.settle()
    const { survey } = state()
    expect(survey).toMatchObject({ nodes: 2, samples: 40, columns: [{ count: 40, mean: 3.5 }] })
    expect(compilations.map((settings) => settings.survey)).toEqual([
      { data: DATA, columns: survey?.columns },
    ])
    expect([assignmentKind('a'), assignmentKind('b')]).toEqual(['train', 'train'])
    // The deadline restarts when training begins.
    expect(state().current).toMatchObject({ phase: 'COLLECTING', deadlineUnixMs: 91_000 })
  })

  it('starts training at the survey deadline only if the quorum is met', async () => {
    await recordSummary(campaign(), 'a', summary(2))
    now = 61_000
    await hub.settle()
    expect(state().current).toMatchObject({ phase: 'SHORT', reason: 'DeadlineExceeded' })
    const round = { ...plan.round!, attempt: 2, minimumUpdates: 1 }
    await hub.campaigns.apply({ ...plan, round })
    await hub.settle()
    // The quorum is met, but the other node still has time.
    expect(assignmentKind('b')).toBe('survey')
    now = 121_000
    await hub.settle()
    expect(assignmentKind('b')).toBe('train')
  })

  it('does not wait for a node that cannot read its data', async () => {
    await recordSummary(campaign(), 'a', summary(2))
    await recordFailure(campaign(), 'b', { round: 1, reason: 'DatasetUnreadable', message: 'no file' })
    await hub.settle()
    expect(state().current).toMatchObject({ phase: 'SHORT', reason: 'QuorumOutOfReach' })
    expect(state().participants[1]).toMatchObject({ node: 'b', failureReason: 'DatasetUnreadable' })
  })

  it('surveys zone nodes directly and redirects them to their edge controller for training', async () => {
    await hub.campaigns.apply(
      validateCampaignPlan({ ...planned, training, tiers: [tierNode('north', ['a'])] }),
    )
    await hub.settle()
    expect([assignmentKind('a'), assignmentKind('b')]).toEqual(['survey', 'survey'])
    for (const node of ['a', 'b']) await recordSummary(campaign(), node, summary(2))
    await hub.settle()
    expect(computeAssignment(campaign(), 'a').kind?.value).toEqual({ reason: 'WaitingForController' })
    expect(assignmentKind('b')).toBe('train')
  })

  it('repeats the survey after a hub restart', async () => {
    await recordSummary(campaign(), 'a', summary(2))
    await hub.campaigns.stop()
    hub = await open()
    await hub.settle()
    expect([assignmentKind('a'), assignmentKind('b')]).toEqual(['survey', 'survey'])
  })

  it('fails a node that sends invalid statistics, and fails the campaign if no node has enough samples', async () => {
    await recordSummary(campaign(), 'a', summary(NaN))
    expect(state().participants[0]).toMatchObject({ failureReason: 'SummaryRefused' })
    await hub.campaigns.delete(plan.uid)
    await hub.campaigns.apply(plan)
    await hub.settle()
    for (const node of ['a', 'b']) await recordSummary(campaign(), node, summary(0, 0))
    await hub.settle()
    expect(state()).toMatchObject({ failureReason: 'TooFewSamples' })
    expect(state().failureMessage).toContain('spec.survey.minSamples')
  })

  it('computes balanced class weights when classWeights is Balanced', async () => {
    await hub.campaigns.delete(plan.uid)
    const settings = { loss: { type: 'SoftmaxCrossEntropy' }, optimizer: { type: 'SGD' }, batchSize: 8 }
    const balanced = JSON.stringify({ ...settings, classWeights: 'Balanced' })
    const survey = { minimumSamples: 5, columns: 1, classes: 2 }
    // An earlier campaign set the scales, so column statistics are not requested again.
    unlearnt = undefined
    await hub.campaigns.apply(
      validateCampaignPlan({ ...planned, training: { ...training, training: balanced, survey } }),
    )
    await hub.settle()
    for (const node of ['a', 'b'])
      await recordSummary(campaign(), node, { ...summary(0), columns: [], classes: [9, 1] })
    await hub.settle()
    expect(JSON.parse(compilations[0]?.configuration ?? '')).toMatchObject({ classWeights: [20 / 36, 5] })
  })

  it('fails if no node has enough values for a column', async () => {
    const empty = { ...summary(0), columns: [{ count: 0, mean: 0, squares: 0, missing: 0 }] }
    for (const node of ['a', 'b']) await recordSummary(campaign(), node, empty)
    await hub.settle()
    expect(state().failureMessage).toContain('no node has 5 values of column "a"')
  })
})

describe('label survey', () => {
  const LABEL_DATA = '{"labelScale":{"learnt":true}}'

  async function survey(count: number): Promise<void> {
    await hub.campaigns.stop()
    await rm(directory, { recursive: true, force: true })
    directory = await mkdtemp(join(tmpdir(), 'tributary-survey-'))
    unlearnt = LABEL_DATA
    hub = await open()
    const shape = { ...training.survey, columns: 0, labels: 1 }
    await hub.campaigns.apply(validateCampaignPlan({ ...planned, training: { ...training, survey: shape } }))
    await hub.settle()
    expect(computeAssignment(campaign(), 'a').kind?.value).toMatchObject({ labels: 1 })
    for (const [node, mean] of Object.entries({ a: 2, b: 4 })) {
      const labels = { columns: [{ count, mean, squares: 0, missing: 0 }] }
      await recordSummary(campaign(), node, { ...summary(0), columns: [], labels })
    }
    await hub.settle()
  }

  it('compiles with the pooled labels and reports them', async () => {
    await survey(10)
    const pooled = [{ count: 20, mean: 3, deviation: 1, missing: 0 }]
    expect(compilations.map((settings) => settings.survey?.labels)).toEqual([pooled])
    expect(state().survey?.labels).toEqual({ columns: pooled })
  })

  it('fails the campaign if no node has enough labels', async () => {
    await survey(0)
    expect(campaign().failure?.message).toMatch(/no node has 5 labeled samples.*spec.outputs/)
  })
})
