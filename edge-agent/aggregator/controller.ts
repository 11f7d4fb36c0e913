// Wires the edge controller together. The hub's plan configures the campaign. The shared coordinator runs the rounds.
// The controller delivers committed rounds to the hub and caches blobs for the zone's nodes.
import { join } from 'node:path'

import type { Registry } from 'prom-client'

import { participationService } from '#federation/coordinator/nodes/participation.ts'
import { validateCampaignPlan, hasControllers } from '#federation/coordinator/plan/plan.ts'
import { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { recordDownload } from '#federation/coordinator/campaign/offline-nodes.ts'
import { CampaignRunner } from '#federation/coordinator/campaign/runner.ts'
import { reportFetchShortage } from '#federation/coordinator/campaign/disk-reserve.ts'
import { httpListener, type Routes } from '#federation/coordinator/server/http.ts'
import { Authenticator, type ReviewedIdentity } from '#federation/coordinator/server/identity.ts'
import { type HubMetrics, hubMetrics } from '#federation/coordinator/server/metrics.ts'
import { createConnectionLimits } from '#federation/coordinator/server/connection-metrics.ts'
import { type MuxServer, startMuxServer } from '#federation/coordinator/server/server.ts'
import { createKeyReviewer } from '#federation/coordinator/server/token-keys.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { listDirectory, removeTree } from '#util/files/records.ts'
import { SpareFiles } from '#federation/coordinator/store/spare-files.ts'
import { Uploads } from '#federation/coordinator/updates/uploads.ts'
import {
  type AggregatorHello,
  LateUpdates,
  ParticipationService,
  type TierPlan,
} from '#federation/wire/generated/tributary.ts'
import type { SelfSigned } from '#federation/wire/self-signed.ts'

import { listPrefetchBlobs, assertCanRead, listPlanBlobs } from './blob-access.ts'
import { BlobCache } from './blob-cache.ts'
import { ControllerStages } from './controller-stages.ts'
import { Delivery } from './delivery.ts'
import type { CrashGuard } from './crash-guard.ts'
import { HubClient } from './hub-client.ts'
import type { AggregateOptions } from './options.ts'
import { PlanInbox } from './plan-inbox.ts'
import { type Problem, Reporter, toPlanProblem, reportWithoutPlan } from './zone-report.ts'
import type { PlanStore } from './plan-store.ts'

export interface ControllerParts extends AggregateOptions {
  readonly planStore: PlanStore
  readonly registry: Registry
  readonly crashGuard: CrashGuard
  readonly onFenced: (detail: string) => void
  /** Called when the campaign has finished and its local state is no longer needed. */
  readonly onFinished: (detail: string) => void
}

const KEEPALIVE_MS = 14_000
const IDLE_MS = 30_000
/** The controller forwards late updates instead of carrying them over. Only the hub applies `lateUpdates`. */
const PLAN_OVERRIDES = { lateUpdates: 'DROP' } as const

/** Components that are created once the first plan is available. */
interface Running {
  readonly campaign: Campaign
  readonly runner: CampaignRunner
  readonly delivery: Delivery
  readonly reporter: Reporter
}

export class Controller {
  readonly #parts: ControllerParts
  readonly #tls: SelfSigned
  readonly #name: string
  readonly #blobs: BlobStore
  readonly #spares: SpareFiles
  readonly #metrics: HubMetrics
  readonly #identities: Authenticator
  readonly #cache: BlobCache
  #running: Running | undefined
  readonly #hub: HubClient
  readonly #inbox = new PlanInbox({
    apply: async (plan) => await this.#receive(plan),
    onProblem: (error) => this.#reportPlanError(error),
  })
  #problem: Problem | undefined

  static async open(parts: ControllerParts, tls: SelfSigned): Promise<Controller> {
    const controller = new Controller(parts, tls)
    await controller.#blobs.open()
    await controller.#spares.open()
    await controller.#cache.open()
    await controller.#load()
    return controller
  }

  private constructor(parts: ControllerParts, tls: SelfSigned) {
    const { stateFolder, clock, planStore, registry, random, signal, log } = parts
    this.#parts = parts
    this.#tls = tls
    this.#name = `the edge controller of ${parts.zone}`
    this.#hub = new HubClient(parts)
    this.#blobs = new BlobStore(stateFolder)
    this.#spares = new SpareFiles(stateFolder)
    this.#metrics = hubMetrics(registry, () => new Map())
    this.#identities = new Authenticator(
      createKeyReviewer(() => planStore.plan?.tokenKeys, clock),
      clock,
    )
    this.#cache = new BlobCache({
      blobs: this.#blobs,
      hub: this.#hub,
      referenced: () => this.#getReferencedBlobs(),
      idleMs: IDLE_MS,
      onFetched: () => undefined,
      onSent: (bytes) => this.#metrics.bytesSent.inc(bytes),
      onProblem: (error) => log.warn({ error: error.message }, 'failed to fetch blob'),
      onDiskFull: (missing) => {
        if (this.#running) reportFetchShortage(this.#running.campaign, missing)
      },
      random,
      signal,
    })
  }

  get hasPlan(): boolean {
    return this.#running !== undefined
  }

  async listen(port: number): Promise<MuxServer> {
    const { log, clock } = this.#parts
    return await startMuxServer({
      key: this.#tls.key,
      certificate: this.#tls.certificate,
      host: this.#parts.host,
      port,
      keepaliveMs: KEEPALIVE_MS,
      idleMs: IDLE_MS,
      services: this.#services(),
      onRequest: httpListener(this.#routes(), log, this.#name),
      onConnectionError: (error) => log.debug({ err: error }, 'connection failed'),
      limits: createConnectionLimits({ logger: log, clock, metrics: this.#metrics }),
      self: this.#name,
    })
  }

  /** Receives and applies the hub's plans until aborted, then rejects with the signal's reason. */
  async follow(hello: AggregatorHello): Promise<never> {
    const { onFenced } = this.#parts
    return await this.#hub.follow({
      hello,
      attachStream: (send) => {
        this.#send = send
        this.#running?.reporter.attachStream(send)
        this.#running?.delivery.trigger()
      },
      detachStream: () => this.#running?.reporter.detachStream(),
      receive: (plan) => this.#inbox.put(plan),
      onFenced,
    })
  }

  #send: Parameters<Reporter['attachStream']>[0] | undefined

  async stop(): Promise<void> {
    await this.#inbox.stop()
    this.#running?.reporter.stop()
    await this.#running?.runner.stop()
    await this.#running?.delivery.idle()
    this.#hub.close()
  }

  async #receive(plan: TierPlan): Promise<void> {
    await this.#parts.planStore.save(plan)
    this.#problem = undefined
    await this.#applyPlan(plan)
    this.#running?.campaign.changed()
    this.#running?.delivery.trigger()
    this.#cache.prefetch(listPrefetchBlobs(plan))
    this.#sweep()
  }

  #reportPlanError(error: unknown): void {
    this.#parts.log.error({ err: error }, 'failed to apply plan; retrying')
    this.#problem = toPlanProblem(error, this.#name)
    if (this.#running) this.#running.campaign.changed()
    else this.#send?.(reportWithoutPlan(this.#problem))
  }

  async #load(): Promise<void> {
    const { stateFolder, campaign, planStore, log } = this.#parts
    const dir = join(stateFolder, 'campaigns')
    for (const uid of await listDirectory(dir)) if (uid !== campaign) await removeTree(join(dir, uid))
    if (planStore.plan?.plan?.uid !== campaign) return
    await this.#applyPlan(planStore.plan)
    log.info({ epoch: planStore.plan.epoch }, 'resumed campaign from persisted plan')
    this.#sweep()
  }

  /** The campaign's runner observes the change and acts on it. */
  async #applyPlan({ plan, settledRound }: TierPlan): Promise<void> {
    if (plan?.uid !== this.#parts.campaign)
      throw new Error(`the hub's plan is for campaign ${plan?.uid ?? '(none)'}`)
    const checked = validateCampaignPlan({ ...plan, ...PLAN_OVERRIDES })
    const directory = join(this.#parts.stateFolder, 'campaigns', plan.uid)
    const campaign =
      this.#running?.campaign ??
      (await Campaign.load(directory)) ??
      (await Campaign.create(directory, checked))
    campaign.setHubRules({ settledRound, takesLate: plan.lateUpdates !== LateUpdates.DROP })
    this.#running ??= this.#startCampaign(campaign)
    await campaign.applyPlan(checked, this.#parts.clock.now())
    if (!hasControllers(checked)) this.#parts.onFinished('the campaign is over')
  }

  #startCampaign(campaign: Campaign): Running {
    const { clock, log: logger, planStore } = this.#parts
    const delivery = new Delivery(campaign, {
      ...this.#parts,
      logger,
      blobs: this.#blobs,
      spares: this.#spares,
      hub: this.#hub,
      settledRound: () => planStore.plan?.settledRound ?? 0,
    })
    const stages = new ControllerStages({
      clock,
      logger,
      plan: () => planStore.plan,
      onUpdates: () => delivery.trigger(),
    })
    const shared = { stages, clock, logger, metrics: this.#metrics }
    const runner = new CampaignRunner(campaign, { ...shared, self: this.#name, sweep: () => this.#sweep() })
    const reporter = new Reporter(campaign, () => delivery.problem ?? this.#problem, clock)
    if (this.#send) reporter.attachStream(this.#send)
    delivery.trigger()
    return { campaign, runner, delivery, reporter }
  }

  #services(): Parameters<typeof startMuxServer>[0]['services'] {
    const { clock, log: logger } = this.#parts
    const context = {
      clock,
      logger,
      identities: this.#identities,
      metrics: this.#metrics,
      self: this.#name,
      campaigns: { get: (uid: string) => this.#campaign(uid) },
    }
    return [{ definition: ParticipationService, implementation: participationService(context) }]
  }

  #routes(): Routes {
    const { clock, kernels } = this.#parts
    const campaigns = {
      get: (uid: string) => this.#campaign(uid),
      all: () => (this.#running ? [this.#running.campaign] : []),
    }
    const onTransfer = ({ nodeName }: ReviewedIdentity, bytes: number): void => {
      if (nodeName !== undefined) this.#running?.reporter.addTransferred(nodeName, bytes)
    }
    const uploads = new Uploads({
      onTransfer,
      campaigns,
      clock,
      kernels,
      idleMs: IDLE_MS,
      metrics: this.#metrics,
      spares: this.#spares,
    })
    const identify = async (authorization: string | undefined): Promise<ReviewedIdentity> =>
      await this.#identities.identify(authorization)
    return {
      blob: async (exchange, digest) => {
        const identity = await identify(exchange.request.headers.authorization)
        assertCanRead(identity, digest, {
          plan: this.#parts.planStore.plan,
          campaign: this.#running?.campaign,
        })
        await this.#cache.serve(exchange, digest, (bytes) => {
          onTransfer(identity, bytes)
          if (this.#running) recordDownload(this.#running.campaign, identity, clock.now())
        })
      },
      update: async (exchange, key) =>
        await uploads.serve(exchange, await identify(exchange.request.headers.authorization), key),
    }
  }

  #campaign(uid: string): Campaign | undefined {
    return uid === this.#parts.campaign ? this.#running?.campaign : undefined
  }

  #getReferencedBlobs(): ReadonlyMap<string, number | undefined> {
    const sizes = new Map<string, number | undefined>()
    for (const digest of this.#running?.campaign.referencedBlobs() ?? []) sizes.set(digest, undefined)
    const plan = this.#parts.planStore.plan
    for (const { digest, size } of plan ? listPlanBlobs(plan) : []) sizes.set(digest, size)
    return sizes
  }

  #sweep(): void {
    this.#blobs.sweep(() => this.#cache.getRetained())
    this.#cache.dropPartials().catch((err: unknown) => this.#parts.log.warn({ err }, 'cache cleanup failed'))
  }
}
