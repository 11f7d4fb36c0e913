// Runs the hub's campaign logic in-process, without gRPC, admission or publishing. The model is a local file.
import { join } from 'node:path'
import type { Logger } from 'pino'
import { Registry } from 'prom-client'
import { Latch } from '#util/latch.ts'
import { memoizeText } from '#util/memoize.ts'
import type { Kernels } from '#kernels/kernels.ts'
import type { Clock } from '#util/clock.ts'
import { CollectionState } from '#federation/wire/generated/tributary.ts'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import { validateCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { Campaigns } from '#hub/campaigns/campaigns.ts'
import { buildCampaignState, unknownCampaign } from '#hub/campaigns/campaign-state.ts'
import { buildPlanningState } from '#hub/campaigns/planning/planning-state.ts'
import { buildPublication } from '#hub/campaigns/results/publication.ts'
import type { Publication } from '#hub/models/version-publisher.ts'
import { NodeLedger } from '#hub/fleet/node-ledger.ts'
import { HubStages, type HubStagesContext } from '#hub/campaigns/hub-stages.ts'
import type { Stages } from '#federation/coordinator/campaign/stages.ts'
import { hubMetrics } from '#federation/coordinator/server/metrics.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { SpareFiles } from '#federation/coordinator/store/spare-files.ts'
import {
  type CampaignPlan,
  ModelState,
  ModelState_Phase as Phase,
  ModelVersion,
} from '#federation/wire/generated/tributary.ts'
import type { HubClient } from '#operator/hub-client/hub-client.ts'
import type { BaseVersion } from '#hub/campaigns/survey-phase.ts'

export interface SimulatedHub {
  readonly client: HubClient
  readonly blobs: BlobStore
  readonly ledger: NodeLedger
  /** Returns undefined until the operator has applied the campaign. */
  campaign(): Campaign | undefined
  /** Describes a finished round. The last published one stays available, however many rounds follow it. */
  describeRound(round: number): Publication
  /** Lets the hub process all pending campaign changes, and resolves when it is idle. */
  settle(): Promise<void>
  close(): Promise<void>
}

export interface HubParts extends Pick<HubStagesContext, 'onMerge' | 'cryptography'> {
  /** Directory that stands in for the hub's volume. */
  readonly directory: string
  /** Undefined for a Statistics task. */
  readonly model: Uint8Array | undefined
  readonly data?: BaseVersion['data']
  /** The model's scales that the survey must compute, or undefined if there are none. */
  readonly unlearnt: string | undefined
  /** Set if the devices are to evaluate a quantized form. */
  readonly quantization?: BaseVersion['quantization']
  /** UID of the only campaign on this hub. */
  readonly uid: string
  readonly compiler: ModelCompiler
  readonly kernels: Kernels
  readonly clock: Clock
  readonly logger: Logger
  readonly createNoiseKey: () => Uint8Array
}

export async function openHub(parts: HubParts): Promise<SimulatedHub> {
  const { directory, model, uid, compiler, kernels, clock, logger, createNoiseKey, onMerge } = parts
  const blobs = new BlobStore(join(directory, 'hub'))
  const spares = new SpareFiles(join(directory, 'hub'))
  await blobs.open()
  await spares.open()
  const version = model && {
    version: 1,
    ...(await blobs.put(model)),
    data: parts.data,
    unlearnt: parts.unlearnt,
    quantization: parts.quantization,
  }
  const shared = { spares, clock, logger, metrics: hubMetrics(new Registry(), () => new Map()) }
  const gate = new Latch()
  let published: Publication | undefined
  // Only a cluster's deltas need the version's digest.
  const versions = {
    baseVersion: () => version,
    published: () => published && { round: published.round, digest: '' },
  }
  const tools = { blobs, compiler, kernels, createNoiseKey, cryptography: parts.cryptography }
  const root = new HubStages({ ...shared, ...tools, onMerge, ...versions })
  const describeRound = (round: number): Publication => {
    const campaign = campaigns.get(uid)
    if (!campaign) throw new Error('unreachable: a finished round without a campaign')
    return published?.round === round ? published : buildPublication(campaign, round, undefined)
  }
  const sweep = (): void => {
    const all = [
      ...(version ? [version.digest] : []),
      ...(published ? [published.parametersDigest] : []),
      ...campaigns.all().flatMap((campaign) => campaign.referencedBlobs()),
    ]
    blobs.sweep(() => new Set(all))
  }
  const stages = gateStages(root, gate)
  const campaigns = new Campaigns(join(directory, 'hub'), { ...shared, stages, sweep }, () => undefined)
  await campaigns.load()
  const ledger = new NodeLedger({ directory: join(directory, 'hub'), clock, logger })
  return {
    blobs,
    ledger,
    client: createHubClient(campaigns, ledger, clock, (round) => (published = describeRound(round))),
    describeRound,
    campaign: () => campaigns.get(uid),
    settle: async () => {
      gate.open()
      await campaigns.settle(uid)
      gate.close()
    },
    close: async () => {
      await campaigns.stop()
      await ledger.stop()
    },
  }
}

/** Pauses campaign processing until `settle` is called. This keeps assignments independent of machine speed. */
function gateStages(stages: HubStages, gate: Latch): Stages {
  return {
    prepare: async (campaign) => {
      await gate.wait(campaign.signal)
      await stages.prepare(campaign)
    },
    attemptToOpen: (campaign, nowMs) => stages.attemptToOpen(campaign, nowMs),
    close: (campaign, round, closedMs) => stages.close(campaign, round, closedMs),
    afterCommit: (campaign, round) => stages.afterCommit(campaign, round),
    mayClose: stages.mayClose,
  }
}

function createHubClient(
  campaigns: Campaigns,
  ledger: NodeLedger,
  clock: Clock,
  onPublish: (round: number) => void,
): HubClient {
  const noModels = (): Promise<never> => Promise.reject(new Error('simulations have no model registry'))
  let published: { readonly round: number; readonly version: number } | undefined
  // Cache the validation, because the operator sends the same plan again in every reconcile of a round.
  const validate = memoizeText((plan) => validateCampaignPlan(JSON.parse(plan) as CampaignPlan))
  return {
    applyModel: noModels,
    deleteModel: noModels,
    orphanModel: noModels,
    // Only records the round. The engine builds the model on demand.
    publishVersion: ({ round }) => {
      onPublish(round)
      published = { round, version: 2 }
      return Promise.resolve(ModelVersion.fromPartial(published))
    },
    getModel: (uid) => Promise.resolve(ModelState.fromPartial({ uid, phase: Phase.READY })),
    applyCampaign: async (plan) => {
      await campaigns.apply(validate(JSON.stringify(plan)))
    },
    getCampaign: (uid) => {
      const campaign = campaigns.get(uid)
      return Promise.resolve(
        campaign ? buildCampaignState(campaign, published, clock.now()) : unknownCampaign(uid),
      )
    },
    getPlanning: (uid) => Promise.resolve(buildPlanningState(ledger, campaigns.get(uid))),
    getCompletion: () => Promise.resolve(undefined),
    readRounds: (uid, afterRound) => campaigns.readRounds(uid, afterRound, 1000),
    deleteCampaign: (uid) => campaigns.delete(uid),
    // Virtual devices read files and have no collectors.
    readCollection: () => Promise.resolve(CollectionState.create()),
    applyTwinPlan: () => Promise.resolve(),
    watch: () => Promise.resolve(),
    close: () => undefined,
  }
}
