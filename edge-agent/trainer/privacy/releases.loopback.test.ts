// Runs the real edge program, because it is the program and not `runTraining` that empties the campaign's directory.
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { expect, it, onTestFinished } from 'vitest'

import { MIN_ROWS_GUARANTEE } from '#federation/coordinator/testing/protection.ts'
import { type Protection, serializeProtection } from '#federation/privacy/settings.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { computeDigest } from '#util/digest.ts'
import { compileTraining, readModel } from '#training/index.ts'

import { startEdgeProcess } from '../../testing/edge-process.ts'
import { LOCAL, rowsAsCsv, ScriptedCampaign } from '../../testing/scripted-campaign.ts'

const { epochs, holdoutFraction, seed } = LOCAL
const PROTECTION = serializeProtection({
  guarantee: {
    type: 'Rows',
    dataset: 'rows',
    epsilon: 4,
    delta: 1e-6,
    maxRounds: 1,
    split: 'Random',
    metric: { name: 'loss', maximum: 2 },
    noiseMultiplier: 1.5,
    metricNoiseMultiplier: 3,
    maximumNorm: 1,
    samplingRate: 0.5,
    independentRows: true,
    batchSize: 8,
    epochs,
    holdoutFraction,
    seed,
  },
} satisfies Protection)

async function setUp() {
  const campaign = await ScriptedCampaign.start()
  const { hub } = campaign
  const folder = await mkdtemp(join(tmpdir(), 'releases-'))
  const path = join(folder, 'rows.csv')
  const work = join(folder, 'work')
  onTestFinished(async () => {
    hub.close()
    await rm(folder, { recursive: true })
  })
  await writeFile(path, rowsAsCsv(40))
  const model = await readFile(
    new URL('../../../libraries/training/testdata/regression.onnx', import.meta.url),
  )
  const { manifest, trainingStep, evaluation } = await compileTraining(readModel(model), {
    loss: { type: 'MeanSquaredError' },
    optimizer: { type: 'SGD' },
    batchSize: 8,
    privacy: { clippingNorm: 1, noiseMultiplier: 1.5 },
  })
  const graphs = {
    manifest: hub.addBlob(Buffer.from(JSON.stringify(manifest))),
    trainingStep: hub.addBlob(trainingStep),
    evaluation: hub.addBlob(evaluation),
  }
  const environment = {
    TRIBUTARY_CAMPAIGN: 'f0000000-0000-4000-8000-00000000000b',
    TRIBUTARY_NODE_NAME: 'edge-a',
    TRIBUTARY_DATASET: JSON.stringify({ path, labelColumns: ['target', 'other'] }),
  }
  const startPod = async (protection = PROTECTION) => {
    const flags = ['train', '--data-folder', folder, '--work-folder', work, '--protection', protection]
    const pod = await startEdgeProcess(folder, flags, { hub: hub.endpoint, environment })
    onTestFinished(async () => {
      await pod.kill('SIGKILL')
    })
    return pod
  }
  const assignTraining = () =>
    campaign.assign({
      kind: {
        $case: 'train',
        value: { ...campaign.train, graphs, training: { ...LOCAL, holdoutSplit: HoldoutSplit.RANDOM } },
      },
      protectionDigest: computeDigest(Buffer.from(PROTECTION)),
    })
  return { campaign, work, startPod, assignTraining }
}

it('releases no second update of a round after the hub has finished a pod', async () => {
  const { campaign, work, startPod, assignTraining } = await setUp()
  campaign.hub.verdict = { status: 503, title: 'Busy', detail: 'not now' }
  assignTraining()
  const killed = await startPod()
  await expect.poll(() => killed.log()).toContain('update upload failed')
  await killed.kill('SIGKILL')
  const releases = join(work, 'releases.json')
  const record = JSON.parse(await readFile(releases, 'utf8')) as object
  expect(record).toMatchObject({ trained: 1 })

  // As after a crash between the outbox and the record.
  await writeFile(releases, JSON.stringify({ ...record, trained: 0 }))
  await writeFile(join(work, 'unmasked.json'), '{"formatVersion":1,"round":1}')
  campaign.finish()
  expect(await (await startPod()).exited).toBe(0)
  expect((await readdir(work)).sort()).toEqual(['lock', 'releases.json', 'unmasked.json'])

  campaign.hub.verdict = undefined
  campaign.hub.uploads.clear()
  assignTraining()
  await startPod()
  await expect.poll(() => campaign.received('failure')).toMatchObject([{ reason: 'AssignmentRejected' }])
  expect(campaign.hub.uploads.size).toBe(0)
})

it('does not start with minRows, and sends the hub nothing', async () => {
  const { campaign, startPod, assignTraining } = await setUp()
  assignTraining()
  const pod = await startPod(serializeProtection({ guarantee: MIN_ROWS_GUARANTEE }))
  expect(await pod.exited).not.toBe(0)
  expect(pod.log()).toContain('--protection: privacy.guarantee.rows.minRows is 400')
  expect(campaign.messages).toEqual([])
})
