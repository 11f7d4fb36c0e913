// Adds real edge controllers to a LocalCampaign. They run in this process or as child processes.
import { mkdir, mkdtemp, readFile, readdir, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { expect } from 'vitest'

import { type EdgeProcess, startEdgeProcess } from '#edge-agent/testing/edge-process.ts'
import { runAggregation } from '#edge-agent/aggregator/aggregator.ts'
import { loadKernels } from '#kernels/native-kernels.ts'
import { RELEASE } from '#federation/releases.ts'
import { createKeyReviewer } from '#federation/coordinator/server/token-keys.ts'
import { type TestIssuer, testIssuer } from '#federation/coordinator/testing/issuer.ts'
import { tierNode } from '#federation/coordinator/testing/plans.ts'
import { type HubEndpoint, controllerEndpoint, parseHubAddress } from '#federation/wire/endpoint.ts'
import {
  type CampaignState,
  type RoundState,
  RoundState_Phase,
  type TierNode,
} from '#federation/wire/generated/tributary.ts'
import type { HubOptions } from '#hub/options.ts'
import { reviewTestToken } from '#hub/testing/fakes.ts'

import { CAMPAIGN, type CampaignSettings, LocalCampaign, NODES } from './local-campaign.ts'

/** The address and certificate that a controller registered with the hub. */
interface Registration {
  readonly address: string
  readonly certificate: string
}

export class Zone {
  readonly node: TierNode
  readonly folder: string
  /** Clock skew of an in-process controller. */
  clockAheadMs = 0
  readonly #zones: Zones
  readonly #stop = new AbortController()
  #ended: Promise<unknown> = Promise.resolve()
  #process: EdgeProcess | undefined

  constructor(zones: Zones, node: TierNode, folder: string) {
    this.#zones = zones
    this.node = node
    this.folder = folder
  }

  /** Starts the controller in-process and waits until it is connected to the hub. */
  async start(): Promise<void> {
    await this.launch()
    await this.waitUntilConnected()
  }

  async launch(): Promise<void> {
    const { campaign } = this.#zones
    const running = runAggregation({
      hub: await this.#endpoint(),
      campaign: CAMPAIGN,
      zone: this.node.name,
      nodeAddress: '127.0.0.1',
      host: '127.0.0.1',
      port: 0,
      stateFolder: this.folder,
      softwareVersion: RELEASE,
      kernels: loadKernels().kernels,
      log: campaign.log,
      clock: { now: () => Date.now() + this.clockAheadMs },
      random: Math.random,
      signal: this.#stop.signal,
    })
    this.#ended = running.catch((error: unknown) => {
      if (!this.#stop.signal.aborted) throw error
    })
    this.#ended.catch(() => undefined)
  }

  /** Starts the controller as a child process, so that it can be killed. */
  async startProcess(): Promise<EdgeProcess> {
    const hub = await this.#endpoint()
    const environment = {
      TRIBUTARY_CAMPAIGN: CAMPAIGN,
      TRIBUTARY_TIER: this.node.name,
      TRIBUTARY_NODE_ADDRESS: '127.0.0.1',
      TRIBUTARY_PORT: '0',
    }
    const args = ['aggregate', '--state-folder', this.folder]
    // Each controller needs its own token file.
    await mkdir(`${this.folder}-token`, { recursive: true })
    this.#process = await startEdgeProcess(`${this.folder}-token`, args, { hub, environment })
    await this.waitUntilConnected()
    return this.#process
  }

  /** Simulates a power failure with SIGKILL. Has no effect on an in-process controller. */
  async kill(): Promise<void> {
    await this.#process?.kill('SIGKILL')
    this.#process = undefined
  }

  /** Resolves with the child process's exit status. */
  get exited(): Promise<unknown> {
    return (
      this.#process?.exited ?? Promise.reject(new Error('the controller is not running as a child process'))
    )
  }

  async waitUntilConnected(): Promise<void> {
    const connected = async (): Promise<boolean | undefined> => {
      const { tiers } = await this.#zones.campaign.state()
      return tiers.find(({ name }) => name === this.node.name)?.connected
    }
    await expect.poll(connected).toBe(true)
  }

  /** Resolves with the in-process controller's exit reason. */
  get ended(): Promise<unknown> {
    return this.#ended
  }

  async stop(): Promise<void> {
    this.#stop.abort(new Error('the controller is stopped'))
    await this.#ended.catch(() => undefined)
    await this.kill()
  }

  /** Returns the controller's endpoint with the token of the node's pod. */
  async endpointFor(node: string): Promise<HubEndpoint> {
    const token = await this.#zones.podToken(node)
    const { address, certificate } = await this.registration()
    const parent = { tier: this.node.name, epoch: this.node.epoch, address, certificate }
    return controllerEndpoint(parent, async () => await Promise.resolve(token))
  }

  async registration(): Promise<Registration> {
    return await this.#zones.readRegistration(this.node.name)
  }

  async cachedBytes(): Promise<number> {
    const folder = join(this.folder, 'blobs', 'sha256')
    const sizes = (await readdir(folder)).map(async (name) => (await stat(join(folder, name))).size)
    return (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0)
  }

  async hasCommitted(round: number): Promise<boolean> {
    const record = join(this.folder, 'campaigns', CAMPAIGN, 'rounds', String(round), 'commit.json')
    return await stat(record).then(
      () => true,
      () => false,
    )
  }

  async #endpoint(): Promise<HubEndpoint> {
    const { node, pod } = this.node
    return this.#zones.campaign.endpoint(await this.#zones.issuer.token({ node, pod }))
  }
}

export class Zones {
  readonly campaign: LocalCampaign
  readonly issuer: TestIssuer
  readonly #dir: string
  readonly #zones: Zone[] = []

  private constructor(campaign: LocalCampaign, issuer: TestIssuer, folder: string) {
    this.campaign = campaign
    this.issuer = issuer
    this.#dir = folder
  }

  static async begin(settings: CampaignSettings, changes: Partial<HubOptions> = {}): Promise<Zones> {
    const issuer = await testIssuer()
    const signed = createKeyReviewer(() => issuer.keys, { now: () => Date.now() })
    const campaign = await LocalCampaign.begin(settings, {
      reviewToken: async (token) => (await signed(token)) ?? (await reviewTestToken(token)),
      tokenKeys: async () => await Promise.resolve(issuer.keys),
      ...changes,
    })
    return new Zones(campaign, issuer, await mkdtemp(join(tmpdir(), 'zones-')))
  }

  /** @param disk parent of the controller's state directory; defaults to a temporary directory */
  zone(name: string, nodes: readonly string[], changes: Partial<TierNode> = {}, disk = this.#dir): Zone {
    const node = { ...tierNode(name, nodes), deadlineSeconds: 300, ...changes }
    const zone = new Zone(this, node, join(disk, `${name}-${node.epoch}`))
    this.#zones.push(zone)
    return zone
  }

  /** Includes these zones in all later plans. */
  planWith(...zones: readonly Zone[]): void {
    const { campaign } = this
    const buildBasePlan = campaign.buildPlan.bind(campaign)
    campaign.buildPlan = (round, changes) => {
      return { ...buildBasePlan(round), tiers: zones.map(({ node }) => node), ...changes }
    }
  }

  /** Returns the total blob bytes that the hub has sent to all clients. */
  async sentByHub(): Promise<number> {
    const metric = await this.campaign.hub.registry.getSingleMetric('tributary_hub_sent_bytes_total')?.get()
    return metric?.values[0]?.value ?? Number.NaN
  }

  /** Starts pods that know only the hub's address, as the operator does. */
  async startPods(...nodes: readonly string[]): Promise<void> {
    const { campaign } = this
    for (const node of nodes) {
      const hub = campaign.endpoint(await this.podToken(node))
      campaign.startPod(node, campaign.stop.signal, hub).catch(() => undefined)
    }
  }

  /** Waits until a round has finished with updates from all nodes, and returns the state. */
  async waitForRound(): Promise<CampaignState> {
    const done = async (): Promise<number | undefined> => {
      const { current, history } = await this.campaign.state()
      if (current?.phase === RoundState_Phase.SHORT) await this.#retryRound(current)
      return history[0]?.received
    }
    await expect.poll(done).toBe(NODES.length)
    return await this.campaign.state()
  }

  /**
   * Retries a round that missed its quorum, as the operator does. Nodes that missed the zone's deadline can then take
   * part.
   */
  async #retryRound({ round: number, attempt, minimumUpdates }: RoundState): Promise<void> {
    const planned = this.campaign.buildPlan(number)
    const round = planned.round && { ...planned.round, attempt: attempt + 1, minimumUpdates }
    await this.campaign.apply({ ...planned, round })
  }

  /** Returns the last round's merged parameters. */
  async model(): Promise<Float32Array> {
    const { history } = await this.campaign.state()
    return await this.campaign.parameters(history[0]?.parametersDigest ?? '')
  }

  async podToken(node: string): Promise<string> {
    return await this.issuer.token({ node, pod: `pod-${node}` })
  }

  async readRegistration(tier: string): Promise<Registration> {
    const path = join(this.campaign.hub.directory, 'campaigns', CAMPAIGN, 'controllers', `${tier}.json`)
    const { hello } = JSON.parse(await readFile(path, 'utf8')) as { hello: Registration }
    parseHubAddress(hello.address)
    return hello
  }

  async end(): Promise<void> {
    this.campaign.stop.abort(new Error('the test is over'))
    await Promise.all(this.#zones.map(async (zone) => await zone.stop()))
    await this.campaign.end()
    await rm(this.#dir, { recursive: true, force: true })
  }
}
