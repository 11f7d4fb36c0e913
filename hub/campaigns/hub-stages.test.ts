import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { Registry } from 'prom-client'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { referenceKernels } from '#kernels/reference-kernels.ts'
import { ModelRejectedError, type ModelCompiler } from '#federation/coordinator/compiler.ts'
import { validateCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import { hubMetrics } from '#federation/coordinator/server/metrics.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { SpareFiles } from '#federation/coordinator/store/spare-files.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { makeDirectory } from '#util/files/records.ts'
import { buildCampaignState } from './campaign-state.ts'
import { HubStages } from './hub-stages.ts'

let directory: string
let campaign: Campaign
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-stages-'))
  campaign = await Campaign.create(join(directory, 'campaign'), validateCampaignPlan(campaignPlan()))
})
afterEach(async () => rm(directory, { recursive: true, force: true }))

function failingWith(error: Error): HubStages {
  return compilingWith(async () => Promise.reject(error))
}

function compilingWith(compile: ModelCompiler['compile']): HubStages {
  const compiler = { compile } as Partial<ModelCompiler> as ModelCompiler
  return new HubStages({
    blobs: new BlobStore(directory),
    spares: new SpareFiles(directory),
    compiler,
    kernels: referenceKernels,
    clock: { now: () => 0 },
    logger: pino({ level: 'silent' }),
    metrics: hubMetrics(new Registry(), () => new Map()),
    baseVersion: () => ({ version: 1, digest: `sha256:${'0'.repeat(64)}`, size: 1 }),
    published: () => undefined,
  })
}

it('fails a campaign whose model cannot be compiled', async () => {
  await failingWith(new ModelRejectedError('TrainingNotPossible', 'no gradient')).prepare(campaign)
  expect(campaign.failure).toEqual({ reason: 'TrainingNotPossible', message: 'no gradient' })
})

it("compiles for the pod's limit, and still reports the estimate after a restart", async () => {
  const path = join(directory, 'limited')
  const limited = await Campaign.create(
    path,
    validateCampaignPlan({ ...campaignPlan(), podLimitBytes: 2 ** 33 }),
  )
  const file = new Uint8Array(4)
  const graphs = { manifest: file, trainingStep: file, evaluation: file, parameters: file }
  await makeDirectory(join(directory, 'blobs', 'sha256'))
  await compilingWith(async (_model, { podLimitBytes = 0 }) =>
    Promise.resolve({ ...graphs, trainableCount: 1, tensors: [], podBytes: podLimitBytes - 1 }),
  ).prepare(limited)
  const loaded = await Campaign.load(path)
  expect(loaded && buildCampaignState(loaded, undefined, 0).podBytes).toBe(2 ** 33 - 1)
})

it.each(['ENOSPC', 'EAGAIN'])('does not fail a campaign on the transient system error %s', async (code) => {
  const systemError = Object.assign(new Error(code), { code })
  await expect(failingWith(systemError).prepare(campaign)).rejects.toBe(systemError)
  expect(campaign.failure).toBeUndefined()
  campaign.blockers.setPassFailure({ reason: 'DiskFull', message: 'the disk has 0 bytes free' })
  expect(buildCampaignState(campaign, undefined, 0).problem).toBe('the disk has 0 bytes free')
})
