/*
 * The system under test: a hub and optional edge controllers, each in its own process. A replacement controller gets a
 * higher epoch and a new directory. The old controller may keep running or restart.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { KillableController } from '#edge-agent/testing/killable-controller.ts'
import { testIssuer, type TestIssuer } from '#federation/coordinator/testing/issuer.ts'
import { CAMPAIGN, tierNode } from '#federation/coordinator/testing/plans.ts'
import type { BackoffOptions } from '#util/backoff.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import type { TierNode } from '#federation/wire/generated/tributary.ts'
import { KillableHub } from '#hub/testing/killable-hub.ts'
import { FaultyLink, type LinkFault } from './faulty-link.ts'

export interface TopologySettings {
  readonly model: Uint8Array
  readonly participants: number
  /** Number of edge controllers. With 0, all participants connect directly to the hub. */
  readonly controllers: number
  readonly preloads?: {
    readonly hub?: readonly URL[]
    readonly controller?: (zone: number) => readonly URL[]
  }
  /** Supplies the fault for each new connection. If omitted, connections bypass the faulty links. */
  readonly networkFaults?: { readonly pods: () => LinkFault; readonly controllers: () => LinkFault }
  readonly hubClockSpeed?: number
  /** The controllers' backoff for reconnecting to the hub; defaults to the production backoff. */
  readonly backoff?: BackoffOptions
}

/** An edge controller instance with a specific epoch. */
export interface ControllerInstance {
  /** Zone index. */
  readonly index: number
  readonly zone: TierNode
  readonly folder: string
  readonly edgeController: KillableController
  readonly link: FaultyLink | undefined
}

/** Longer than any run, so that the deadline cannot hide a stuck round. */
const ZONE_DEADLINE_SECONDS = 850
/** Faulty links listen on this address, so that each link can use the same port as its controller. */
const LINK_ADDRESS = '127.0.0.2'

export class Topology {
  readonly hub: KillableHub
  /** The active controller of each zone. */
  readonly controllers: ControllerInstance[] = []
  readonly replaced: ControllerInstance[] = []
  readonly #settings: TopologySettings
  readonly #issuer: TestIssuer
  readonly #folder: string
  readonly #links: readonly [pods: FaultyLink, controllers: FaultyLink] | undefined

  private constructor(
    settings: TopologySettings,
    parts: { hub: KillableHub; issuer: TestIssuer; folder: string; links: Topology['links'] },
  ) {
    this.#settings = settings
    this.hub = parts.hub
    this.#issuer = parts.issuer
    this.#folder = parts.folder
    this.#links = parts.links
  }

  /** Starts the hub. Controllers are started separately, with `startControllers`. */
  static async start(settings: TopologySettings): Promise<Topology> {
    const { model, networkFaults: faults, preloads, controllers, hubClockSpeed: clockSpeed = 1 } = settings
    const issuer = await testIssuer()
    const folder = await mkdtemp(join(tmpdir(), 'tributary-tree-'))
    const hubOptions = { preloads: preloads?.hub ?? [], tokenKeys: issuer.keys, clockSpeed }
    const hub = await KillableHub.create(model, hubOptions)
    const port = (): number => hub.endpoint.port
    const links: Topology['links'] = faults && [
      await FaultyLink.open(port, faults.pods),
      await FaultyLink.open(port, faults.controllers),
    ]
    const topology = new Topology(settings, { hub, issuer, folder, links })
    for (let index = 0; index < controllers; index++)
      topology.controllers.push(await topology.#createController(index, 1))
    return topology
  }

  get links(): readonly [pods: FaultyLink, controllers: FaultyLink] | undefined {
    return this.#links
  }

  /** The zones in the format of a campaign plan. */
  get zones(): TierNode[] {
    return this.controllers.map(({ zone }) => zone)
  }

  async startControllers(): Promise<void> {
    await Promise.all(this.controllers.map(async ({ edgeController }) => edgeController.start()))
  }

  /** The hub endpoint and token for a participant's pod. */
  hubFor(participant: number): HubEndpoint {
    const node = nodeName(participant)
    let token: Promise<string> | undefined
    const readToken = (): Promise<string> => (token ??= this.#issuer.token({ node, pod: `pod-${node}` }))
    return { ...this.#hubAt(this.#links?.[0]), readToken }
  }

  /** Returns `hub`, or a controller's zone and epoch. */
  nameOf({ authority, port }: HubEndpoint): string {
    if (authority === this.hub.endpoint.authority) return HUB
    const instance = [...this.controllers, ...this.replaced].find(({ link }) => link?.port === port)
    return instance ? controllerName(instance) : 'a controller'
  }

  /** Replaces the zone's active controller. The new controller has the next epoch and is not started yet. */
  async replace(index: number): Promise<{ before: ControllerInstance; next: ControllerInstance }> {
    const before = this.controllers[index] as ControllerInstance
    const next = await this.#createController(index, before.zone.epoch + 1)
    this.replaced.push(before)
    this.controllers[index] = next
    return { before, next }
  }

  countFaults(): Record<LinkFault['kind'], number> {
    const sum = { none: 0, reset: 0, mute: 0, hold: 0, slow: 0 }
    const own = [...this.controllers, ...this.replaced].map(({ link }) => link)
    for (const link of [...own, ...(this.#links ?? [])]) {
      for (const [kind, count] of Object.entries(link?.counts ?? {})) sum[kind as LinkFault['kind']] += count
    }
    return sum
  }

  async stop(): Promise<void> {
    const instances = [...this.controllers, ...this.replaced]
    await Promise.all(instances.map(async ({ edgeController }) => edgeController.kill()))
    await this.hub.remove()
    const links = [...instances.map(({ link }) => link), ...(this.#links ?? [])]
    await Promise.all(links.map(async (link) => link?.close()))
    await rm(this.#folder, { recursive: true, force: true })
  }

  async #createController(index: number, epoch: number): Promise<ControllerInstance> {
    const { networkFaults: faults, backoff, preloads, controllers, participants } = this.#settings
    const name = `zone-${index}`
    const nodes = Array.from({ length: participants }, (_, participant) => participant)
      .filter((participant) => participant % controllers === index)
      .map(nodeName)
    const pod = `pod-of-${name}-${epoch}`
    const node = `node-of-${name}-${epoch}`
    const zone: TierNode = {
      ...tierNode(name, nodes),
      epoch,
      node,
      pod,
      deadlineSeconds: ZONE_DEADLINE_SECONDS,
      // In even-numbered zones, the hub accepts updates directly while there is no controller.
      replacedWhenLost: index % 2 === 0,
    }
    // The controller uses the same port as its faulty link, on a different address.
    const port = (): number => link?.port ?? 0
    const link: FaultyLink | undefined = faults && (await FaultyLink.open(port, faults.pods, LINK_ADDRESS))
    const folder = join(this.#folder, `${name}-${epoch}`)
    const settings = {
      hub: this.#hubAt(this.#links?.[1]),
      token: await this.#issuer.token({ node, pod }),
      campaign: CAMPAIGN,
      zone: name,
      nodeAddress: link ? LINK_ADDRESS : '127.0.0.1',
      port: port(),
      stateFolder: folder,
      backoff,
    }
    const edgeController = new KillableController(settings, preloads?.controller?.(index))
    return { index, zone, folder, edgeController, link }
  }

  #hubAt(link: FaultyLink | undefined): Omit<HubEndpoint, 'readToken'> {
    const { port, authority } = this.hub.endpoint
    return { host: '127.0.0.1', port: link?.port ?? port, authority }
  }
}

export const HUB = 'hub'
export const controllerName = ({ zone }: ControllerInstance): string => `${zone.name}/${zone.epoch}`
export const nodeName = (participant: number): string => `node-${participant}`
export const parseNodeIndex = (node: string): number => Number(node.slice('node-'.length))

/** Waits for replaced controllers to exit, and describes each one that keeps running or exits with an error. */
export async function checkReplacedExited(
  replaced: readonly ControllerInstance[],
  timeout: AbortSignal,
): Promise<string[]> {
  const late = new Promise<void>((resolve) => {
    if (timeout.aborted) resolve()
    timeout.addEventListener('abort', () => resolve())
  })
  const findings: string[] = []
  for (const instance of replaced) {
    await Promise.race([instance.edgeController.waitForExit(), late])
    const { isRunning, exitCode } = instance.edgeController
    if (!isRunning && (exitCode ?? 0) === 0) continue
    const how = isRunning ? 'is still running' : `exited with code ${exitCode}`
    findings.push(`replaced controller ${controllerName(instance)} ${how}`)
  }
  return findings
}
