// Wires the edge controller together. The hub's plan configures the campaign, the shared coordinator runs rounds and
// receives uploads, committed rounds are delivered to the hub, and blobs are cached for the zone's nodes.
import { join } from 'node:path'

import type { Registry } from 'prom-client'

import { participationService } from '#federation/coordinator/nodes/participation.ts'
import { checkCampaignPlan, hasControllers } from '#federation/coordinator/plan/plans.ts'
import { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { CampaignRunner } from '#federation/coordinator/campaign/runner.ts'
import { noteUnfetched } from '#federation/coordinator/campaign/room-for-updates.ts'
import { httpListener, type Routes } from '#federation/coordinator/server/http.ts'
import { Identities, type ReviewedIdentity } from '#federation/coordinator/server/identity.ts'
import { type HubMetrics, hubMetrics } from '#federation/coordinator/server/metrics.ts'
import { watchedLimits } from '#federation/coordinator/server/limits.ts'
import { type MuxServer, startMuxServer } from '#federation/coordinator/server/server.ts'
import { reviewByKeys } from '#federation/coordinator/server/token-keys.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { listDirectory, removeTree } from '#federation/coordinator/store/files.ts'
import { SpareFiles } from '#federation/coordinator/store/spares.ts'
import { Uploads } from '#federation/coordinator/updates/uploads.ts'
import {
  type AggregatorHello,
  LateUpdates,
  ParticipationService,
  type TierPlan,
} from '#federation/wire/generated/tributary.ts'
import type { SelfSigned } from '#federation/wire/self-signed.ts'

import { expectedBlobs, mayRead, wantedBlobs } from './access.ts'
import { BlobCache } from './blob-cache.ts'
import { ControllerStages } from './controller-stages.ts'
import { Delivery } from './delivery.ts'
import type { CarefulWork } from './careful-work.ts'
import { HubLink } from './hub-link.ts'
import type { AggregateOptions } from './options.ts'
import { PlanInbox } from './plan-inbox.ts'
import { type Problem, Reporter, problemOf, reportWithoutPlan } from './zone-report.ts'
import type { PlanMemory } from './plan-memory.ts'

export interface ControllerParts extends AggregateOptions {
  readonly memory: PlanMemory
  readonly registry: Registry
  readonly carefully: CarefulWork
  readonly onFenced: (detail: string) => void
  /** Called when the campaign has finished and its local state is no longer needed. */
  readonly onFinished: (detail: string) => void
}

const KEEPALIVE_MS = 14_000
const IDLE_MS = 30_000
/** A late update never counts in a later round here. It is forwarded, and the hub applies `lateUpdates`. */
const OWN_RULES = { lateUpdates: 'DROP' } as const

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
  readonly #identities: Identities
  readonly #cache: BlobCache
  #running: Running | undefined
  readonly #link: HubLink
  readonly #inbox = new PlanInbox({
    follow: async (plan) => await this.#receive(plan),
    onProblem: (error) => this.#notFollowed(error),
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
    const { stateFolder, clock, memory, registry, random, signal, log } = parts
    this.#parts = parts
    this.#tls = tls
    this.#name = `the edge controller of ${parts.zone}`
    this.#link = new HubLink(parts)
    this.#blobs = new BlobStore(stateFolder)
    this.#spares = new SpareFiles(stateFolder)
    this.#metrics = hubMetrics(registry, () => new Map())
    this.#identities = new Identities(
      reviewByKeys(() => memory.plan?.tokenKeys, clock),
      clock,
    )
    this.#cache = new BlobCache({
      blobs: this.#blobs,
      hub: this.#link,
      referenced: () => this.#referenced(),
      idleMs: IDLE_MS,
      onFetched: () => undefined,
      onSent: (bytes) => this.#metrics.bytesSent.inc(bytes),
      onProblem: (error) => log.warn({ error: error.message }, 'failed to fetch blob'),
      onDiskFull: (missing) => {
        if (this.#running) noteUnfetched(this.#running.campaign, missing)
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
      limits: watchedLimits({ logger: log, clock, metrics: this.#metrics }),
      self: this.#name,
    })
  }

  /** Receives and applies the hub's plans until aborted, then rejects with the signal's reason. */
  async follow(hello: AggregatorHello): Promise<never> {
    const { onFenced } = this.#parts
    return await this.#link.follow({
      hello,
      speakThrough: (send) => {
        this.#speak = send
        this.#running?.reporter.speakThrough(send)
        this.#running?.delivery.poke()
      },
      receive: (plan) => this.#inbox.put(plan),
      onFenced,
    })
  }

  #speak: Parameters<Reporter['speakThrough']>[0] | undefined

  async stop(): Promise<void> {
    await this.#inbox.stop()
    this.#running?.reporter.stop()
    await this.#running?.runner.stop()
    await this.#running?.delivery.ended()
    this.#link.close()
  }

  async #receive(plan: TierPlan): Promise<void> {
    await this.#parts.memory.keep(plan)
    this.#problem = undefined
    await this.#follow(plan)
    this.#running?.campaign.changed()
    this.#running?.delivery.poke()
    this.#cache.prefetch(expectedBlobs(plan))
    this.#sweep()
  }

  #notFollowed(error: unknown): void {
    this.#parts.log.error({ err: error }, 'failed to apply plan; retrying')
    this.#problem = problemOf(error, this.#name)
    if (this.#running) this.#running.campaign.changed()
    else this.#speak?.(reportWithoutPlan(this.#problem))
  }

  async #load(): Promise<void> {
    const { stateFolder, campaign, memory, log } = this.#parts
    const folder = join(stateFolder, 'campaigns')
    for (const uid of await listDirectory(folder)) if (uid !== campaign) await removeTree(join(folder, uid))
    if (memory.plan?.plan?.uid !== campaign) return
    await this.#follow(memory.plan)
    log.info({ epoch: memory.plan.epoch }, 'resumed campaign from persisted plan')
    this.#sweep()
  }

  /** Applies the plan to the campaign. The campaign's runner then acts on the change. */
  async #follow({ plan, settledRound }: TierPlan): Promise<void> {
    if (plan?.uid !== this.#parts.campaign)
      throw new Error(`the hub's plan is for campaign ${plan?.uid ?? '(none)'}`)
    const checked = checkCampaignPlan({ ...plan, ...OWN_RULES })
    const directory = join(this.#parts.stateFolder, 'campaigns', plan.uid)
    const campaign =
      this.#running?.campaign ??
      (await Campaign.load(directory)) ??
      (await Campaign.create(directory, checked))
    campaign.followHub({ settledRound, takesLate: plan.lateUpdates !== LateUpdates.DROP })
    this.#running ??= this.#run(campaign)
    await campaign.applyPlan(checked, this.#parts.clock.now())
    if (!hasControllers(checked)) this.#parts.onFinished('the campaign is over')
  }

  #run(campaign: Campaign): Running {
    const { clock, log: logger, memory, zone, kernels, random, backoff, onFenced, carefully } = this.#parts
    const delivery = new Delivery(campaign, {
      zone,
      kernels,
      clock,
      logger,
      random,
      backoff,
      onFenced,
      carefully,
      blobs: this.#blobs,
      spares: this.#spares,
      hub: this.#link,
      settledRound: () => memory.plan?.settledRound ?? 0,
    })
    const stages = new ControllerStages({
      clock,
      logger,
      plan: () => memory.plan,
      onUpdates: () => delivery.poke(),
    })
    const shared = { stages, clock, logger, metrics: this.#metrics }
    const runner = new CampaignRunner(campaign, { ...shared, self: this.#name, sweep: () => this.#sweep() })
    const reporter = new Reporter(campaign, () => delivery.problem ?? this.#problem)
    if (this.#speak) reporter.speakThrough(this.#speak)
    delivery.poke()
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
    const uploads = new Uploads({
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
        mayRead(identity, digest, { plan: this.#parts.memory.plan, campaign: this.#running?.campaign })
        await this.#cache.serve(exchange, digest)
      },
      update: async (exchange, key) =>
        await uploads.serve(exchange, await identify(exchange.request.headers.authorization), key),
    }
  }

  #campaign(uid: string): Campaign | undefined {
    return uid === this.#parts.campaign ? this.#running?.campaign : undefined
  }

  #referenced(): ReadonlyMap<string, number | undefined> {
    const sizes = new Map<string, number | undefined>()
    for (const digest of this.#running?.campaign.referencedBlobs() ?? []) sizes.set(digest, undefined)
    const plan = this.#parts.memory.plan
    for (const { digest, size } of plan ? wantedBlobs(plan) : []) sizes.set(digest, size)
    return sizes
  }

  #sweep(): void {
    this.#blobs.sweep(() => this.#cache.kept())
    this.#cache.dropPartials().catch((error: unknown) => this.#parts.log.warn({ err: error }, 'sweeping'))
  }
}
