import { Metadata, type sendUnaryData } from '@grpc/grpc-js'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { Registry } from 'prom-client'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { ModelRejectedError } from '#federation/coordinator/compiler.ts'
import { validateCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { buildCampaignState } from '../campaigns/campaign-state.ts'
import type { Campaigns } from '../campaigns/campaigns.ts'
import { Round } from '#federation/coordinator/campaign/round.ts'
import { Authenticator } from '#federation/coordinator/server/identity.ts'
import { hubMetrics } from '#federation/coordinator/server/metrics.ts'
import { CAMPAIGN, campaignPlan, MODEL } from '#federation/coordinator/testing/plans.ts'
import { ChangeNotifier } from './change-notifier.ts'
import { Collectors } from '../fleet/collectors.ts'
import { createControlService } from './control.ts'
import type { Models } from '../models/models.ts'
import type { Twins } from '../twins/store/twins.ts'
import { OPERATOR, operatorToken, reviewTestToken } from '../testing/fakes.ts'
import { SiteRegistry } from '../sites/registry.ts'

const blob = { digest: `sha256:${'0'.repeat(64)}`, size: 16 }

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-control-'))
})
afterEach(async () => rm(directory, { recursive: true }))

async function createDoneCampaign(): Promise<Campaign> {
  const campaign = await Campaign.create(directory, validateCampaignPlan(campaignPlan()))
  const graphs = { manifest: blob, trainingStep: blob, evaluation: blob }
  const start = { baseVersion: 1, baseDigest: blob.digest, graphs, parameters: blob }
  await campaign.saveStart({ ...start, trainableCount: 4, tensors: [], localRanges: [] })
  const times = { openedMs: 0, deadlineMs: 1, population: 2, learningRate: 0.1 }
  const asked = { round: 1, attempt: 1, participants: [], minimumUpdates: 1 }
  const round = await Round.create(campaign.roundDirectory(1), { ...asked, ...times, base: blob, state: {} })
  campaign.add(round)
  await round.save('commit', { closedMs: 1, updates: [] })
  const evaluated = { evaluationDeadlineMs: 2, evaluators: [], mergedMs: 1 }
  await round.save('result', { ...evaluated, parameters: blob, state: {}, deltas: [] })
  await round.save('closed', { closedMs: 2 })
  return campaign
}

async function invoke<Response>(
  method: (call: never, callback: sendUnaryData<Response>) => void,
  request: object,
): Promise<Response> {
  const metadata = new Metadata()
  metadata.set('authorization', `Bearer ${operatorToken}`)
  const { promise, resolve, reject } = Promise.withResolvers<Response>()
  method({ request, metadata, getPath: () => 'test' } as never, (error, response) => {
    if (error) reject(new Error(error.details))
    else if (response) resolve(response)
  })
  return promise
}

it("shows a publish error in the campaign's state until publishing succeeds", async () => {
  const campaign = await createDoneCampaign()
  const rejection = new ModelRejectedError('PublicationNotPossible', 'it needs more memory')
  const origin = { campaign: CAMPAIGN, round: 1, parentDigest: '', metrics: {}, participants: 0, samples: 0 }
  const version = { version: 2, ...blob, ...origin, createdMs: 3, manifest: blob }
  const publish = vi.fn<Models['publish']>().mockResolvedValue(version).mockRejectedValueOnce(rejection)
  const models = { get: () => undefined, publish } as Partial<Models> as Models
  const clock = { now: () => 0 }
  const control = createControlService({
    sites: new SiteRegistry({ now: () => 0 }),
    readTrust: () => ({ signingKey: '', certificate: '', groups: [] }),
    clock,
    models,
    campaigns: { get: () => campaign } as Partial<Campaigns> as Campaigns,
    identities: new Authenticator(reviewTestToken, clock),
    operatorUsername: OPERATOR,
    instance: 'a',
    collectors: new Collectors(),
    changes: new ChangeNotifier(),
    logger: pino({ level: 'silent' }),
    metrics: hubMetrics(new Registry(), () => new Map()),
    twins: {} as Partial<Twins> as Twins,
    ledger: { nodes: new Map() },
  })
  const message = (): string | undefined => buildCampaignState(campaign, undefined, 0).current?.message
  const request = { modelUid: MODEL, campaign: CAMPAIGN, round: 1 }
  await expect(invoke(control.publishVersion, request)).rejects.toThrow('it needs more memory')
  expect(message()).toBe('it needs more memory')
  await invoke(control.publishVersion, request)
  expect(message()).toBe('')
})
