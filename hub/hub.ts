// Wires the hub together: loads its volume, resumes every campaign, and serves training pods, agents and the operator
// on one TLS port. It writes no Kubernetes objects and connects out only through injected dependencies.
import { resolveLive } from '#util/live.ts'
import { NodeTrust } from './fleet/node-trust.ts'
import { ChangeNotifier } from './api/change-notifier.ts'
import { registerCollectionMetrics } from './api/collection.ts'
import { Collectors } from './fleet/collectors.ts'
import { toCampaignChange, toModelChange, toProfileChange } from './api/control.ts'
import { AgentStreams } from './fleet/agent-streams.ts'
import { Pushes } from './api/subresources/pushes.ts'
import { RoundExport } from './export/rounds/round-export.ts'
import { Fleet } from './fleet/fleet.ts'
import { httpListener } from '#federation/coordinator/server/http.ts'
import { Authenticator } from '#federation/coordinator/server/identity.ts'
import { hubMetrics, type HubMetrics } from '#federation/coordinator/server/metrics.ts'
import { NodeLedger } from './fleet/node-ledger.ts'
import { Mirrors } from './fleet/mirrors.ts'
import { getModelStage } from './models/model-state.ts'
import { startSourceChecks } from './models/imports/changed-file.ts'
import { Models } from './models/models.ts'
import type { Model } from './models/stored-model.ts'
import { DEFAULT_IDLE_MS, DEFAULT_KEEPALIVE_MS } from './options.ts'
import type { HubOptions, RunningHub } from './options.ts'
import { registerTwinMetrics } from './twins/store/metrics.ts'
import { Twins } from './twins/store/twins.ts'
import { startTwinsApi } from './twins/server.ts'
import { startHealthServer } from '#federation/coordinator/server/health.ts'
import { startRetention } from './retention/retention.ts'
import { Campaigns } from './campaigns/campaigns.ts'
import { countConnections, countPhases } from './campaign-counts.ts'
import { HubStages } from './campaigns/hub-stages.ts'
import type { BaseVersion } from './campaigns/survey-phase.ts'
import { getProgressKey } from './campaigns/progress-key.ts'
import { createConnectionLimits } from '#federation/coordinator/server/connection-metrics.ts'
import { startMuxServer, type MuxServer } from '#federation/coordinator/server/server.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { SpareFiles } from '#federation/coordinator/store/spare-files.ts'
import { makeDirectory, removeTemporaryFiles } from '#util/files/records.ts'
import { checkVolumeFormat } from '#federation/coordinator/store/format.ts'
import { createRoutes, createServices } from './api/services.ts'
import { SiteRegistry } from './sites/registry.ts'

/** The hub is ready only while all of its ports are open. */
export async function runHub(options: HubOptions): Promise<RunningHub> {
  const hub = await Hub.open(options)
  let ready = false
  const { host } = options
  const health = await startHealthServer({
    registry: options.registry,
    host,
    port: options.healthPort,
    ready: { hub: () => (ready ? undefined : 'starting or stopping') },
  })
  const server = await hub.listen(host)
  const twins = options.twinsApi && (await startTwinsApi(hub.twins.store, options.twinsApi, options))
  ready = true
  options.logger.info({ port: server.port, healthPort: health.port }, 'hub is serving')
  return {
    port: server.port,
    healthPort: health.port,
    twinsPort: twins?.port,
    applyKeys: async () => {
      server.setCertificate(resolveLive(options.tls))
      await hub.applyKeys()
    },
    close: async () => {
      ready = false
      await twins?.close()
      await hub.stop()
      await server.close()
      await health.close()
    },
  }
}

class Hub {
  readonly twins: Twins
  readonly #options: HubOptions
  readonly #blobs: BlobStore
  readonly #spares: SpareFiles
  readonly #changes = new ChangeNotifier(() => this.#models.recovery.onOperatorConnected())
  readonly #agents = new AgentStreams()
  readonly #collectors = new Collectors(() => this.#options.clock.now())
  readonly #trust = new NodeTrust()
  readonly #identities: Authenticator
  readonly #metrics: HubMetrics
  readonly #fleet: Fleet
  readonly #sites: SiteRegistry
  readonly #ledger: NodeLedger
  readonly #models: Models
  readonly #campaigns: Campaigns
  readonly #pushes: Pushes
  readonly #mirrors = new Mirrors(() => this.#campaigns.all())
  #roundExport: RoundExport | undefined
  #stopSourceChecks: (() => Promise<void>) | undefined
  #stopRetention: (() => Promise<void>) | undefined

  static async open(options: HubOptions): Promise<Hub> {
    await makeDirectory(options.directory)
    await removeTemporaryFiles(options.directory)
    await checkVolumeFormat(options.directory)
    const hub = new Hub(options)
    await hub.#blobs.open()
    await hub.#spares.open()
    await hub.#ledger.load()
    // Campaigns resume as they load. Pause garbage collection to protect the blobs of campaigns not loaded yet.
    await hub.#blobs.hold(async () => {
      await hub.#models.load()
      await hub.#campaigns.load()
    })
    await hub.#pushes.load()
    await hub.twins.load()
    const { roundTable: table } = options
    const sources = { campaigns: hub.#campaigns, models: hub.#models }
    hub.#roundExport = table && (await RoundExport.start({ ...options, ...sources, table }))
    hub.#sweep()
    hub.#stopSourceChecks = startSourceChecks(options, {
      models: hub.#models,
      onChange: (model) => hub.#notifyModelChange(model),
    })
    hub.#stopRetention = startRetention(options, {
      models: hub.#models,
      campaigns: hub.#campaigns,
      blobs: hub.#blobs,
      sweep: () => hub.#sweep(),
      onChange: (model) => hub.#notifyModelChange(model),
    })
    return hub
  }

  private constructor(options: HubOptions) {
    const { directory, reviewToken, clock, registry, logger, compiler } = options
    this.#options = options
    this.#blobs = new BlobStore(directory)
    this.#spares = new SpareFiles(directory)
    this.#ledger = new NodeLedger(options)
    this.#sites = new SiteRegistry(clock)
    this.#identities = new Authenticator(reviewToken, clock)
    this.#metrics = hubMetrics(registry, () => countPhases(this.#campaigns.all()))
    this.twins = new Twins({
      ...options,
      onChange: (plan) => this.#changes.notify(toProfileChange(plan), ''),
    })
    registerCollectionMetrics(registry, this.#collectors)
    registerTwinMetrics(registry, this.twins)
    const sweep = (): void => this.#sweep()
    this.#fleet = new Fleet({
      clock,
      logger,
      findMirror: (uid, node) => this.#mirrors.find(uid, node),
      onAgentChange: (model) => this.#notifyModelChange(model),
      onStaleManifest: (model, node) => this.#models.renewManifestFor(model, node),
    })
    this.#reserveMemory()
    this.#models = new Models(directory, {
      blobs: this.#blobs,
      source: options.modelSource,
      compiler,
      exporter: options.exporter,
      signingKey: options.signingKey,
      trustedKeys: options.trustedKeys,
      clock,
      logger,
      sweep,
      fleet: this.#fleet,
      orphanGraceMs: options.orphanGraceMs,
      updateNodes: (nodes) => (nodes ? this.#agents.update(nodes) : this.#agents.updateAll()),
      onChange: (model, nodes) => {
        this.#notifyModelChange(model)
        this.#agents.update(nodes)
        this.#campaigns.modelChanged(model.plan.uid)
      },
    })
    this.#pushes = new Pushes(directory, { blobs: this.#blobs, models: this.#models, clock, logger, sweep })
    const baseVersion = (uid: string, wanted: number): BaseVersion | undefined =>
      this.#models.baseVersion(uid, wanted)
    const shared = { spares: this.#spares, clock, logger, metrics: this.#metrics }
    const { kernels, threadEntry, onMerge } = options
    const stages = new HubStages({
      ...shared,
      blobs: this.#blobs,
      compiler,
      kernels,
      threadEntry,
      onMerge,
      baseVersion,
      published: ({ uid, plan }) => this.#models.get(plan.modelUid)?.findNewestVersion(uid),
    })
    this.#campaigns = new Campaigns(directory, { ...shared, stages, sweep }, (campaign) => {
      this.#changes.notify(toCampaignChange(campaign), getProgressKey(campaign))
      this.#agents.update(this.#mirrors.takeChangedNodes(campaign))
    })
  }

  async applyKeys(): Promise<void> {
    await this.#models.applyKeys()
  }

  async listen(host: string | undefined): Promise<MuxServer> {
    const { tls, port, keepaliveMs, logger, clock, memory } = this.#options
    const parts = {
      agents: this.#agents,
      blobs: this.#blobs,
      campaigns: this.#campaigns,
      changes: this.#changes,
      collectors: this.#collectors,
      fleet: this.#fleet,
      identities: this.#identities,
      ledger: this.#ledger,
      metrics: this.#metrics,
      models: this.#models,
      pushes: this.#pushes,
      sites: this.#sites,
      spares: this.#spares,
      trust: this.#trust,
      twins: this.twins,
    }
    return startMuxServer({
      ...resolveLive(tls),
      host,
      port,
      keepaliveMs: keepaliveMs ?? DEFAULT_KEEPALIVE_MS,
      idleMs: this.#options.idleMs ?? DEFAULT_IDLE_MS,
      services: createServices(parts, this.#options),
      onRequest: httpListener(createRoutes(parts, this.#options), logger),
      onConnectionError: (error) => logger.debug({ err: error }, 'connection failed'),
      limits: createConnectionLimits({ logger, clock, metrics: this.#metrics }, memory?.maxConnections),
    })
  }

  async stop(): Promise<void> {
    this.#changes.stop()
    this.#agents.stop()
    this.#sites.stop()
    await this.#stopSourceChecks?.()
    await this.#stopRetention?.()
    await this.#roundExport?.stop()
    await this.#pushes.stop()
    await this.twins.stop()
    await this.#campaigns.stop()
    await this.#models.stop()
    await this.#fleet.stop()
    await this.#ledger.stop()
    await this.#options.compiler.close()
  }

  #reserveMemory(): void {
    this.#options.memory?.setExpected(
      () => this.#fleet.size + this.#collectors.size + countConnections(this.#campaigns.all()),
      () => this.twins.bytes,
    )
  }

  #notifyModelChange(model: Model): void {
    this.#changes.notify(toModelChange(model), getModelStage(model), model.throttleMs)
  }

  #sweep(): void {
    this.#blobs.sweep(
      () =>
        new Set([
          ...this.#models.all().flatMap((model) => model.referencedBlobs()),
          ...this.#campaigns.all().flatMap((campaign) => campaign.referencedBlobs()),
        ]),
    )
  }
}
