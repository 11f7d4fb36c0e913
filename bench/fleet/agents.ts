// Runs a simulated agent on every node and measures the hub's cost for startup, idling, a rollout and reconnection.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { NAMESPACE } from '#charts/testing/helm.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { tokenFromFile } from '#federation/wire/token.ts'
import { createControlClient } from '#operator/hub-client/hub-client.ts'
import { nodes } from '#operator/kube/resources.ts'
import { edgeModels, federatedRounds } from '#operator/resources.ts'
import type { EdgeModelResource } from '#operator/resources.ts'
import { between, residentMegabytes, snapshot } from './figures.ts'
import type { Cost } from './figures.ts'
import type { Laboratory } from './laboratory.ts'
import { eachOf, nodeName } from './nodes.ts'
import { CITY, MODEL } from './objects.ts'
import type { Said } from './said.ts'
import { tokenOf } from './tokens.ts'

const LONGEST_MS = 600_000
const MOST_BEGINNING = 200
const ACCOUNT = { namespace: NAMESPACE, name: 'tributary-agent' }

export class Agents {
  readonly #lab: Laboratory
  readonly #count: number
  #megabytesBefore = 0
  readonly #served = new Set<string>()
  /** Number of events already processed. */
  #read = 0

  constructor(lab: Laboratory, count: number) {
    this.#lab = lab
    this.#count = count
  }

  /** Starts the agents gradually, like DaemonSet pods, and waits until all serve the first version. */
  async begin(): Promise<Cost> {
    const { client, crowds, install } = this.#lab
    this.#megabytesBefore = residentMegabytes(install.pidOf('hub'))
    return await this.#costOf(async () => {
      await eachOf(this.#count, 16, async (index) => {
        const node = nodeName(index)
        const uid = (await client.get(nodes, { name: node }))?.metadata.uid
        const bound = { apiVersion: 'v1', kind: 'Node', name: node, uid }
        crowds.tell(node, { kind: 'serve', node, token: await tokenOf(client, ACCOUNT, bound) })
        // Real agents have their own CPU. Here they would all time out if too many started at once.
        while (index - this.#serving() > MOST_BEGINNING) await sleep(100)
      })
      await this.#allServe(1)
    })
  }

  /** Counts the agents that have loaded a version. */
  #serving(): number {
    const { said } = this.#lab.crowds
    for (; this.#read < said.length; this.#read++) {
      const one = said[this.#read]
      if (one?.kind === 'serves') this.#served.add(one.node)
    }
    return this.#served.size
  }

  /** Growth of the hub's memory since the agents started, per agent. */
  kilobytesEach(): number {
    const grown = residentMegabytes(this.#lab.install.pidOf('hub')) - this.#megabytesBefore
    return (grown * 1000) / this.#count
  }

  async rest(seconds: number): Promise<Cost> {
    return this.#costOf(() => sleep(seconds * 1000))
  }

  /** Publishes the given round of a campaign as the next version and waits for the rollout. */
  async publish(campaign: string, round: number): Promise<Cost> {
    const { client, install, server } = this.#lab
    const model = await this.#model()
    const resource = await client.get(federatedRounds, { namespace: CITY, name: campaign })
    const readToken = tokenFromFile(join(server.folder, 'token'))
    const control = createControlClient(
      { endpoint: { ...install.hub, readToken }, random: Math.random, onTrouble: () => undefined },
      Date.now,
    )
    try {
      return await this.#costOf(async () => {
        const request = { modelUid: model.metadata.uid ?? '', campaign: resource?.metadata.uid ?? '', round }
        const { version } = await control.publishVersion(request)
        await this.#allServe(version)
      })
    } finally {
      control.close()
    }
  }

  /** Kills and restarts the hub, then waits until all agents have reconnected. */
  async comeBack(): Promise<Cost> {
    const { crowds, install } = this.#lab
    const before = await snapshot(install, this.#lab.recorder)
    await install.restart('hub')
    await this.#allSay((said) => said.kind === 'heard', crowds.said.length)
    await this.#allUpdated()
    const after = await snapshot(install, this.#lab.recorder)
    // The hub is a new process, so its CPU time counts from zero.
    return between({ ...before, cpu: { ...before.cpu, hub: 0 } }, after)
  }

  /** Makes every agent report a failure with a message of the given length. */
  async fail(characters: number): Promise<Cost> {
    return this.#costOf(async () => {
      this.#lab.crowds.tellAll({ kind: 'fail', characters })
      await this.#statusSays(`0/${this.#count}`)
    })
  }

  async #costOf(work: () => Promise<unknown>): Promise<Cost> {
    const { install, recorder } = this.#lab
    const before = await snapshot(install, recorder)
    await work()
    return between(before, await snapshot(install, recorder))
  }

  async #allServe(version: number): Promise<void> {
    await this.#allSay(({ kind, number }) => kind === 'serves' && number === version, 0)
    await this.#allUpdated()
  }

  /** Waits until every agent has emitted a matching event at or after index `from`. */
  async #allSay(isIt: (said: Said) => boolean, from: number): Promise<void> {
    const { said } = this.#lab.crowds
    const heard = new Set<string>()
    let next = from
    await waitFor({ what: 'an event from every agent', timeoutMs: LONGEST_MS }, () => {
      for (const one of said.slice(next)) if (isIt(one)) heard.add(one.node)
      next = said.length
      if (heard.size < this.#count) {
        const troubles = this.#lab.crowds.troubles(from).slice(0, 3)
        throw new Error([`${heard.size} of ${this.#count}`, ...troubles].join('; '))
      }
      return Promise.resolve(true)
    })
  }

  /** Waits until the EdgeModel status, which users see, reports all nodes as updated. */
  async #allUpdated(): Promise<void> {
    await this.#statusSays(`${this.#count}/${this.#count}`)
  }

  async #statusSays(updated: string): Promise<void> {
    await waitFor({ what: `status.updated ${updated}`, timeoutMs: LONGEST_MS }, async () => {
      const found = (await this.#model()).status?.updated
      if (found === updated) return true
      throw new Error(`currently ${found ?? 'absent'}`)
    })
  }

  async #model(): Promise<EdgeModelResource> {
    const model = await this.#lab.client.get(edgeModels, { namespace: CITY, name: MODEL })
    if (!model) throw new Error(`EdgeModel ${MODEL} not found`)
    return model
  }
}
