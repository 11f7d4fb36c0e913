// Runs a simulated agent on every node and measures the hub's cost for startup, idling, a rollout and reconnection.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { NAMESPACE } from '#charts/testing/helm.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { EDGE_TOKEN_SECONDS } from '#federation/wire/protocol.ts'
import { tokenFromFile } from '#federation/wire/token.ts'
import { createControlClient } from '#operator/hub-client/hub-client.ts'
import { nodes } from '#operator/kube/resources.ts'
import { edgeModels, federatedRounds } from '#operator/runtime/custom-resources.ts'
import type { EdgeModelResource } from '#operator/runtime/custom-resources.ts'
import { diffSnapshots, fetchMetric, residentMegabytes, takeSnapshot } from './cost.ts'
import type { Cost } from './cost.ts'
import type { Testbed } from './testbed.ts'
import { forEachIndex, nodeName } from './simulated/nodes.ts'
import { CITY, MODEL } from './objects.ts'
import type { NodeEvent } from './simulated/node-event.ts'
import { requestToken } from './simulated/tokens.ts'

const TIMEOUT_MS = 600_000
const MAX_STARTING = 200
/** A stream ends when its token expires. The kubelet renews tokens daily, so the token may be a day old at the start. */
const STREAM_LIFETIME_MS = (EDGE_TOKEN_SECONDS - 86_400) * 1000
const ACCOUNT = { namespace: NAMESPACE, name: 'tributary-agent' }

interface IdleCost extends Cost {
  readonly reconnections: number
  /** The hub's requests to the API server, which are token reviews. */
  readonly reviews: number
}

export class Agents {
  readonly #testbed: Testbed
  readonly #count: number
  #megabytesBefore = 0
  readonly #served = new Set<string>()
  #nextEvent = 0
  #reconnected = 0

  constructor(testbed: Testbed, count: number) {
    this.#testbed = testbed
    this.#count = count
  }

  /** Starts the agents gradually, like DaemonSet pods. Waits until every agent serves the first version. */
  async start(): Promise<Cost> {
    const { client, crowds, install } = this.#testbed
    this.#megabytesBefore = residentMegabytes(install.pidOf('hub'))
    return await this.#measure(async () => {
      await forEachIndex(this.#count, 16, async (index) => {
        const node = nodeName(index)
        const uid = (await client.get(nodes, { name: node }))?.metadata.uid
        const bound = { apiVersion: 'v1', kind: 'Node', name: node, uid }
        crowds.send(node, { kind: 'serve', node, token: await requestToken(client, ACCOUNT, bound) })
        // Simulated agents share this machine's CPU, so they would time out if too many started at once.
        while (index - this.#countServing() > MAX_STARTING) await sleep(100)
      })
      await this.#waitForVersion(1)
    })
  }

  /** Counts the agents that have loaded a version. */
  #countServing(): number {
    const { events } = this.#testbed.crowds
    for (; this.#nextEvent < events.length; this.#nextEvent++) {
      const event = events[this.#nextEvent]
      if (event?.kind === 'serving') this.#served.add(event.node)
    }
    return this.#served.size
  }

  /** Growth of the hub's memory since the agents started, per agent. */
  kilobytesPerAgent(): number {
    const grown = residentMegabytes(this.#testbed.install.pidOf('hub')) - this.#megabytesBefore
    return (grown * 1000) / this.#count
  }

  /**
   * Measures the hub at rest. It checks tokens at its normal rate from the start. No token expires in so short a time,
   * so agents reconnect on request, at the rate of a fleet whose tokens are of all ages.
   */
  async idle(seconds: number): Promise<IdleCost> {
    const { crowds, install } = this.#testbed
    const countReviews = async () => fetchMetric(install.healthPorts.hub, 'tributary_kube_requests_total')
    const reviewsBefore = await countReviews()
    const firstEvent = crowds.events.length
    const gapMs = STREAM_LIFETIME_MS / this.#count
    const cost = await this.#measure(async () => {
      const startMs = performance.now()
      for (let dueMs = 0; dueMs < seconds * 1000; dueMs += gapMs) {
        const node = nodeName(this.#reconnected++ % this.#count)
        crowds.send(node, { kind: 'reconnect', node })
        await sleep(Math.max(0, startMs + Math.min(dueMs + gapMs, seconds * 1000) - performance.now()))
      }
    })
    const reconnections = crowds.events.slice(firstEvent).filter(({ kind }) => kind === 'desired').length
    return { ...cost, reconnections, reviews: (await countReviews()) - reviewsBefore }
  }

  /** Publishes the given round of a campaign as the next version and waits for the rollout. */
  async publish(campaign: string, round: number): Promise<Cost> {
    const { client, install, server } = this.#testbed
    const model = await this.#model()
    const resource = await client.get(federatedRounds, { namespace: CITY, name: campaign })
    const readToken = tokenFromFile(join(server.folder, 'token'))
    const control = createControlClient(
      { endpoint: { ...install.hub, readToken }, random: Math.random, onStreamError: () => undefined },
      Date.now,
    )
    try {
      return await this.#measure(async () => {
        const request = { modelUid: model.metadata.uid ?? '', campaign: resource?.metadata.uid ?? '', round }
        const { version } = await control.publishVersion(request)
        await this.#waitForVersion(version)
      })
    } finally {
      control.close()
    }
  }

  /** Kills and restarts the hub, then waits until all agents have reconnected. */
  async restartHub(): Promise<Cost> {
    const { crowds, install } = this.#testbed
    const before = await takeSnapshot(install, this.#testbed.recorder)
    await install.restart('hub')
    await this.#waitForEvent((events) => events.kind === 'desired', crowds.events.length)
    await this.#waitUntilUpdated()
    const after = await takeSnapshot(install, this.#testbed.recorder)
    // The restarted hub is a new process, so its CPU time starts at zero.
    return diffSnapshots({ ...before, cpu: { ...before.cpu, hub: 0 } }, after)
  }

  /** Makes every agent report a failure with a message of the given length. */
  async fail(characters: number): Promise<Cost> {
    return this.#measure(async () => {
      this.#testbed.crowds.broadcast({ kind: 'fail', characters })
      await this.#waitForStatus(`0/${this.#count}`)
    })
  }

  async #measure(work: () => Promise<unknown>): Promise<Cost> {
    const { install, recorder } = this.#testbed
    const before = await takeSnapshot(install, recorder)
    await work()
    return diffSnapshots(before, await takeSnapshot(install, recorder))
  }

  async #waitForVersion(version: number): Promise<void> {
    await this.#waitForEvent(({ kind, number }) => kind === 'serving' && number === version, 0)
    await this.#waitUntilUpdated()
  }

  /** Waits until every agent has emitted a matching event at or after index `from`. */
  async #waitForEvent(matches: (events: NodeEvent) => boolean, from: number): Promise<void> {
    const { events } = this.#testbed.crowds
    const seen = new Set<string>()
    let next = from
    await waitFor({ what: 'an event from every agent', timeoutMs: TIMEOUT_MS }, () => {
      for (const event of events.slice(next)) if (matches(event)) seen.add(event.node)
      next = events.length
      if (seen.size < this.#count) {
        const errors = this.#testbed.crowds.summarizeErrors(from).slice(0, 3)
        throw new Error([`${seen.size} of ${this.#count}`, ...errors].join('; '))
      }
      return Promise.resolve(true)
    })
  }

  /** Waits until the EdgeModel status, which users see, reports all nodes as updated. */
  async #waitUntilUpdated(): Promise<void> {
    await this.#waitForStatus(`${this.#count}/${this.#count}`)
  }

  async #waitForStatus(updated: string): Promise<void> {
    await waitFor({ what: `status.updated ${updated}`, timeoutMs: TIMEOUT_MS }, async () => {
      const found = (await this.#model()).status?.updated
      if (found === updated) return true
      throw new Error(`currently ${found ?? 'absent'}`)
    })
  }

  async #model(): Promise<EdgeModelResource> {
    const model = await this.#testbed.client.get(edgeModels, { namespace: CITY, name: MODEL })
    if (!model) throw new Error(`EdgeModel ${MODEL} not found`)
    return model
  }
}
