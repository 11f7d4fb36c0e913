// The hub's rounds in this process, without a port: what the operator asks over gRPC on a cluster are calls here. Models are
// neither admitted nor published: a simulation trains from the file that it was given.
import { join } from 'node:path'
import type { Logger } from 'pino'
import { Registry } from 'prom-client'
import { Gate } from '#edge-agent/parent/gate.ts'
import type { Kernels } from '#kernels/kernels.ts'
import type { Clock } from '#federation/coordinator/clock.ts'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import { checkCampaignPlan } from '#federation/coordinator/plan/plans.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { Campaigns } from '#federation/coordinator/hub/campaigns.ts'
import { campaignState, unknownCampaign } from '#federation/coordinator/hub/report.ts'
import { HubStages } from '#federation/coordinator/hub/hub-stages.ts'
import type { Stages } from '#federation/coordinator/campaign/stages.ts'
import { hubMetrics } from '#federation/coordinator/server/metrics.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { SpareFiles } from '#federation/coordinator/store/spares.ts'
import { ModelState, ModelState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { HubClient } from '#operator/hub-client/hub-client.ts'

export interface SimulatedHub {
  /** What the operator talks to. */
  readonly client: HubClient
  readonly blobs: BlobStore
  /** Undefined before the operator has told of it. */
  campaign(): Campaign | undefined
  /** Resolves when everything that is due is done. */
  settle(): Promise<void>
  close(): Promise<void>
}

export interface HubParts {
  /** For everything that the hub's volume would hold. */
  readonly directory: string
  readonly model: Uint8Array
  /** Its scales that a survey sets; undefined where there are none. */
  readonly unlearnt: string | undefined
  /** Of the one campaign that it runs. */
  readonly uid: string
  readonly compiler: ModelCompiler
  readonly kernels: Kernels
  readonly clock: Clock
  readonly logger: Logger
}

export async function openHub(parts: HubParts): Promise<SimulatedHub> {
  const { directory, model, uid, compiler, kernels, clock, logger } = parts
  const blobs = new BlobStore(join(directory, 'hub'))
  const spares = new SpareFiles(join(directory, 'hub'))
  await blobs.open()
  await spares.open()
  const version = { version: 1, ...(await blobs.put(model)), unlearnt: parts.unlearnt }
  const shared = { spares, clock, logger, metrics: hubMetrics(new Registry(), () => new Map()) }
  const turn = new Gate()
  const versions = { baseVersion: () => version, published: () => undefined }
  const root = new HubStages({ ...shared, blobs, compiler, kernels, ...versions })
  const sweep = (): void => {
    const all = [version.digest, ...campaigns.all().flatMap((campaign) => campaign.referencedBlobs())]
    blobs.sweep(() => new Set(all))
  }
  const stages = inTurn(root, turn)
  const campaigns = new Campaigns(join(directory, 'hub'), { ...shared, stages, sweep }, () => undefined)
  await campaigns.load()
  return {
    blobs,
    client: clientOf(campaigns),
    campaign: () => campaigns.get(uid),
    settle: async () => {
      turn.open()
      await campaigns.settle(uid)
      turn.close()
    },
    close: () => campaigns.stop(),
  }
}

/**
 * The hub looks at a campaign soon after each change. How soon depends on the machine, so here it waits for its turn: what devices are told
 * meanwhile is then always the same.
 */
function inTurn(stages: Stages, turn: Gate): Stages {
  return {
    prepare: async (campaign) => {
      await turn.passed(campaign.signal)
      await stages.prepare(campaign)
    },
    attemptToOpen: (campaign, nowMs) => stages.attemptToOpen(campaign, nowMs),
    afterCommit: (campaign, round) => stages.afterCommit(campaign, round),
  }
}

function clientOf(campaigns: Campaigns): HubClient {
  const noModels = (): Promise<never> => Promise.reject(new Error('a simulation publishes no model'))
  return {
    applyModel: noModels,
    deleteModel: noModels,
    orphanModel: noModels,
    publishVersion: noModels,
    getModel: (uid) => Promise.resolve(ModelState.fromPartial({ uid, phase: Phase.READY })),
    applyCampaign: async (plan) => {
      await campaigns.apply(checkCampaignPlan(plan))
    },
    getCampaign: (uid) => {
      const campaign = campaigns.get(uid)
      return Promise.resolve(campaign ? campaignState(campaign, undefined) : unknownCampaign(uid))
    },
    getCompletion: () => Promise.resolve(undefined),
    deleteCampaign: (uid) => campaigns.delete(uid),
    // Devices have files.
    readCollection: () => Promise.resolve(undefined),
    watch: () => Promise.resolve(),
    close: () => undefined,
  }
}
