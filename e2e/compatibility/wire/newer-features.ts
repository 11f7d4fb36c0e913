// Gives the programs of a release features that they lack. Each must work, or the status must say why it does not.
// The tests share a current hub and an agent of the release. Each test has its own campaign or model.
import { randomUUID } from 'node:crypto'

import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest'

import { plainPng } from '#edge-agent/testing/media-models.ts'
import { containerTraining } from '#federation/coordinator/testing/plans.ts'
import {
  type CampaignPlan,
  HoldoutSplit,
  type ModelPlan,
  type ModelState,
  ModelState_Phase,
  type ParticipantState,
  type TrainingPlan,
} from '#federation/wire/generated/tributary.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { getModelDataConfig } from '#operator/federated-round/training-pod/dataset-config.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'

import { MODELS } from '../behaviour/corpus/models.ts'
import { observeDataFile } from '../behaviour/observe/data.ts'
import { observeRequest } from '../behaviour/observe/requests.ts'
import { PRESENT, type Release } from '../release.ts'
import { buildPlan, generateSamples, type NodeName } from '../testing/campaign.ts'
import { describeRelease, type GetSources, TIMEOUT_MS } from '../testing/describe-release.ts'
import { Site } from '../testing/site.ts'

const ZONE_NODE = 'edge-a'
const OLD_NODE = 'edge-e'
const NEW_NODE = 'edge-f'
const EVALUATION = JSON.stringify({ minimumSamples: 1 })
const SCALED = { columns: ['a', 'b', 'c', 'd'].map((name) => ({ name, center: 0, width: 1 })) }

let site: Site
let agentPort: number

async function startSite(released: string): Promise<void> {
  site = await Site.open()
  agentPort = await findStablePort()
  await site.startHub(PRESENT)
  await site.applyModel(undefined, { servingNodes: [] })
  await site.until(async () => (await site.model()).phase === ModelState_Phase.READY, 'admission')
  await site.startAgent(released, agentPort)
}

/** Admits a model of the corpus under its own name, and waits until the release's agent serves it. */
async function serve(name: string, changes: Partial<ModelPlan>): Promise<ModelState & { uid: string }> {
  const uid = randomUUID()
  const storageUri = site.addModel(name, MODELS[name]?.onnx ?? new Uint8Array())
  await site.applyModel(undefined, { uid, name, storageUri, ...changes })
  const isServed = async () => (await site.operator.getModel(uid)).agents.some(({ version }) => version === 1)
  await site.until(isServed, `the agent to serve ${name}`)
  return { ...(await site.operator.getModel(uid)), uid }
}

function plan(
  nodes: readonly NodeName[],
  changes: Partial<TrainingPlan> = {},
  split: HoldoutSplit = HoldoutSplit.TAIL,
): CampaignPlan {
  const { training, tiers, round, ...others } = buildPlan(1, nodes)
  const local = training?.local && { ...training.local, holdoutSplit: split, evaluation: EVALUATION }
  return {
    ...others,
    uid: site.campaignUid,
    // With a higher minimum, the first failure would end the attempt before the other nodes get their work.
    round: round && { ...round, minimumUpdates: 1 },
    training: training && { ...training, personalization: undefined, local, ...changes },
    tiers: nodes.includes(ZONE_NODE) ? tiers.filter(({ name }) => name === 'east') : [],
  }
}

async function waitForFailure(node: NodeName): Promise<ParticipantState | undefined> {
  const find = async () =>
    (await site.campaign()).participants.find((each) => each.node === node && each.failureReason !== '')
  await site.until(async () => (await find()) !== undefined, `${node} to fail`)
  return await find()
}

export function describeNewerFeatures(release: Release): void {
  describeRelease('newer features with programs of release', release, (released) => {
    beforeAll(async () => {
      await startSite(released())
    }, TIMEOUT_MS)
    afterEach(async () => {
      await site.replaceCampaign()
    }, TIMEOUT_MS)
    afterAll(async () => {
      await site.close()
    })

    testCampaigns(released)
    testDatasets(released)
    testModels(released)

    it('has a hub that does not claim to support them', async () => {
      const old = await Site.open()
      onTestFinished(async () => await old.close())
      await old.startHub(released())
      expect((await old.model()).supportsLabelSettings).toBeUndefined()
      expect((await old.model()).supportsThreads).toBeUndefined()
      expect((await old.model()).supportsNamedInputs).toBeUndefined()
      expect((await old.campaign()).supportsTasks).toBeUndefined()
      expect((await old.campaign()).supportsTrainers).toBeUndefined()
      expect((await site.model()).supportsLabelSettings).toBe(true)
      expect((await site.model()).supportsThreads).toBe(true)
      expect((await site.model()).supportsNamedInputs).toBe(true)
      expect((await site.campaign()).supportsTasks).toBe(true)
      expect((await site.campaign()).supportsTrainers).toBe(true)
    })
  })
}

function testCampaigns(released: GetSources): void {
  it('counts the nodes whose pod or controller sends no statistics, and keeps their loss and times', async () => {
    const { round, ...planned } = plan([ZONE_NODE, OLD_NODE, NEW_NODE])
    const updates = { minimumUpdates: 3, enoughUpdates: 3 }
    await site.apply({ ...planned, tracksNodes: true, round: round && { ...round, ...updates } })
    await site.startController(released(), 'east')
    await site.startPod(released(), OLD_NODE)
    for (const node of [ZONE_NODE, NEW_NODE] as const) await site.startPod(PRESENT, node)
    await site.waitForRound(1)
    const { current } = await site.campaign()
    expect(current).toMatchObject({ evaluations: 3, details: { nodes: 1, withheld: { NotSupported: 2 } } })
    expect(Object.keys(current?.metrics ?? {})).toEqual(expect.arrayContaining(['loss', 'r2']))
    const { nodes = [] } = (await site.operator.getPlanning(site.campaignUid)) ?? {}
    expect(nodes.flatMap(({ history }) => history?.seconds ?? [])).toHaveLength(3)
  })

  it('relays a stratified split through a controller, and fails a pod that lacks it', async () => {
    await site.apply(plan([ZONE_NODE, OLD_NODE], {}, HoldoutSplit.STRATIFIED))
    await site.startController(released(), 'east')
    const job = {
      campaign: site.campaignUid,
      labelColumns: ['target', 'other'],
      settings: { stratified: true },
    }
    await site.startTraining(released(), OLD_NODE, { ...job, csv: generateSamples(OLD_NODE) })
    expect((await waitForFailure(OLD_NODE))?.failureMessage).toContain('"stratified"')
    await site.startTraining(PRESENT, ZONE_NODE, { ...job, csv: generateSamples(ZONE_NODE) })
    // The model predicts numbers, so only a pod that stratifies reports this.
    expect((await waitForFailure(ZONE_NODE))?.failureMessage).toContain('needs exactly one class label')
  })

  it('fails a pod that cannot run a task', async () => {
    await site.apply({
      ...plan([OLD_NODE]),
      task: { kind: { $case: 'evaluation', value: { version: 0 } } },
    })
    await site.startPod(released(), OLD_NODE)
    expect(await waitForFailure(OLD_NODE)).toMatchObject({ failureReason: 'TaskNotSupported' })
  })

  it("gives a pod and a controller no container trainer's campaign, and says why", async () => {
    await site.apply(plan([ZONE_NODE], containerTraining()))
    await site.startController(released(), 'east')
    await site.startPod(released(), ZONE_NODE)
    expect(await waitForFailure(ZONE_NODE)).toMatchObject({ failureReason: 'TrainerNotSupported' })
    const isReported = async () => (await site.campaign()).tiers[0]?.problemReason === 'TrainerNotSupported'
    await site.until(isReported, 'the zone to report its controller')
  })
}

function testDatasets(released: GetSources): void {
  it.each([
    { output: { column: 'label', scale: { type: 'Standard' } }, key: 'scaledLabels' },
    { output: { column: 'label', ignore: [-1] }, key: 'ignoredLabels' },
    { output: { column: 'label', ahead: 1, steps: 2 }, key: 'steps' },
    { output: { reconstruct: true }, key: 'unlabeled' },
  ])('has pods that reject a data set with $key', async ({ output, key }) => {
    const source = { storageUri: 'configmap://model/model.onnx' }
    const settings = getModelDataConfig(EdgeModelSpec.parse({ source, outputs: [output] }))
    const outcome = await observeDataFile(released(), { content: 'a,label\n1,2\n3,4\n5,6\n', settings })
    expect(outcome).toMatchObject({ accepted: false, why: expect.stringContaining(`"${key}"`) as unknown })
  })

  it.each([
    { inputs: [] },
    { image: {} },
    { audio: { sampleRate: 8000 } },
    { labels: { type: 'Folder' } },
    { frames: true },
  ])('has pods that reject a data set with %j', async (settings) => {
    const outcome = await observeDataFile(released(), { content: 'a,label\n1,2\n', settings })
    const key = `"${Object.keys(settings).join()}"`
    expect(outcome).toMatchObject({ accepted: false, why: expect.stringContaining(key) as unknown })
  })
}

function testModels(released: GetSources): void {
  it('has agents that serve an image model with raw pixels, and report no threads', async () => {
    const data = JSON.stringify({
      image: { layout: 'ChannelsFirst', mean: [0.5], std: [0.25] },
      classes: ['dark', 'bright'],
    })
    const { agents } = await serve('convolution', { data, threads: 2 })
    const pixels = Array.from({ length: 9 }, (_, index) => 30 * index)
    const inputs = [{ name: 'x', datatype: 'FP32', shape: [1, 1, 3, 3], data: pixels }]
    expect(agents.map(({ threads }) => threads)).toEqual([undefined])
    const request = { path: '/v2/models/convolution/infer', body: JSON.stringify({ inputs }) }
    expect(await observeRequest(agentPort, request)).toMatchObject({
      result: { outputs: [{ name: 'y', shape: [1, 2] }] },
    })
    expect(await observeRequest(agentPort, { ...request, body: plainPng('red') })).toMatchObject({
      accepted: false,
    })
  })

  it('reports a pod and a controller that lack loss Model, and serves a file with a stored loss', async () => {
    const { uid } = await serve('output-named-loss', { data: JSON.stringify(SCALED) })
    const training = JSON.stringify({ loss: { type: 'Model' }, optimizer: { type: 'SGD' }, batchSize: 8 })
    await site.apply({ ...plan([ZONE_NODE, OLD_NODE], { training }), modelUid: uid })
    await site.startController(released(), 'east')
    await site.startPod(released(), OLD_NODE)
    expect(await waitForFailure(OLD_NODE)).toMatchObject({ failureReason: 'GraphsUnusable' })
    const isReported = async () => (await site.campaign()).tiers[0]?.problemReason === 'PlanNotFollowed'
    await site.until(isReported, 'the controller to reject the plan')
    expect(await infer('output-named-loss')).toMatchObject({
      result: { outputs: [{ name: 'y', shape: [1, 2] }] },
    })
  })

  it('has agents that serve named inputs as tensors, and reject columns', async () => {
    const named = [
      { name: 'x', ...SCALED },
      { name: 'spare', columns: [{ name: 'e' }] },
    ]
    await serve('unused-input', { data: JSON.stringify({ inputs: named }) })
    const send = async (...inputs: [name: string, data: number[]][]) => {
      const tensors = inputs.map(([name, data]) => ({
        name,
        datatype: 'FP32',
        shape: [1, data.length],
        data,
      }))
      return await observeRequest(agentPort, {
        path: '/v2/models/unused-input/infer',
        body: JSON.stringify({ inputs: tensors }),
      })
    }
    expect(await send(['x', [1, 2, 3, 4]], ['spare', [5]])).toMatchObject({
      result: { outputs: [{ name: 'y' }] },
    })
    expect(await send(['a', [1]], ['b', [2]], ['c', [3]], ['d', [4]], ['e', [5]])).toMatchObject({
      accepted: false,
    })
  })

  it('has agents that serve a scaled label in raw units', async () => {
    const data = JSON.stringify({ steps: 2, labelScale: { center: 1000, width: 0.001 } })
    await serve('dense', { data })
    const near = expect.closeTo(1000, 1) as unknown
    expect(await infer('dense')).toMatchObject({ result: { outputs: [{ data: [near, near] }] } })
  })
}

async function infer(model: string): Promise<unknown> {
  const inputs = [{ name: 'x', datatype: 'FP32', shape: [1, 4], data: [1, 2, 3, 4] }]
  return await observeRequest(agentPort, {
    path: `/v2/models/${model}/infer`,
    body: JSON.stringify({ inputs }),
  })
}
