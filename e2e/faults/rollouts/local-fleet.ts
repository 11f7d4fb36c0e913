// Two local nodes that serve two models. Hub, operator and agents are real; Kubernetes objects are in memory.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

import { pino } from 'pino'

import { type LocalCampaign, startLocalCampaign } from '#cli/run/local-campaign.ts'
import { writeCampaign } from '#cli/testing/campaign-folder.ts'
import { Rollout } from '#crds/edge-model/rollout.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { COMPILE_CACHE_ENV } from '#util/process/testing/bundles.ts'
import { createClock } from '#util/clock.ts'
import { readCampaignFolder } from '#local/folder/campaign-folder.ts'
import { edgeModels } from '#operator/runtime/custom-resources.ts'
import { CLI_ENTRY } from '#cli/testing/entry.ts'

const TIMEOUT_MS = 600_000

/** This model rolls out to all nodes at once. Pinning a version switches every node to that version. */
export const MODEL = 'forecast'
/** This model's rollout stops after the first node, until version 2 is pinned. */
export const WAITING = 'waiting'

export class LocalFleet {
  readonly #root: string
  readonly #campaign: LocalCampaign

  private constructor(root: string, campaign: LocalCampaign) {
    this.#root = root
    this.#campaign = campaign
  }

  /** Resolves when both models have published their second version. */
  static async start(): Promise<LocalFleet> {
    const root = await mkdtemp(join(tmpdir(), 'tributary-devices-'))
    writeCampaign(join(root, 'campaign'), { rounds: 1 })
    const folder = await readCampaignFolder(join(root, 'campaign'))
    const metadata = { ...folder.models[0]?.metadata, name: WAITING }
    const rollout = Rollout.parse({ steps: [{ nodes: 1, minReadySeconds: 0 }] })
    const both = {
      models: folder.models.flatMap((one) => [one, { ...one, metadata, spec: { ...one.spec, rollout } }]),
      rounds: folder.rounds.flatMap((one) => [
        one,
        { ...one, metadata, spec: { ...one.spec, modelRef: { name: WAITING } } },
      ]),
    }
    const { PATH = '' } = process.env
    const campaign = await startLocalCampaign({ ...folder, ...both }, join(root, 'kept'), {
      clock: createClock({ now: () => Date.now(), monotonic: () => performance.now() }),
      random: Math.random,
      log: pino({ level: 'fatal' }),
      entry: CLI_ENTRY,
      fetch: () => Promise.reject(new Error('fetch is disabled in this test')),
      program: [process.execPath, fileURLToPath(CLI_ENTRY), 'edge'],
      environment: { PATH, ...COMPILE_CACHE_ENV },
      userEnvironment: {},
    })
    const fleet = new LocalFleet(root, campaign)
    try {
      await fleet.waitForRollout(MODEL, 'AllAgentsUpdated', 2)
      await fleet.waitForRollout(WAITING, 'AwaitingPin', 2)
      return fleet
    } catch (error) {
      await fleet.stop()
      throw error
    }
  }

  get agents(): readonly string[] {
    return [...this.#campaign.agents.values()]
  }

  get hubFolder(): string {
    return join(this.#root, 'kept/hub')
  }

  /** Pins `version` and resolves when every agent serves it. */
  async pin(version: number): Promise<void> {
    const ref = this.#model(MODEL).metadata
    const spec = { rollout: Rollout.parse({ version }) }
    const { metadata } = await this.#campaign.client.mergePatch(edgeModels, ref, { spec })
    await this.waitForRollout(MODEL, 'Pinned', version, metadata.generation)
  }

  async waitForRollout(name: string, reason: string, version: number, generation = 1): Promise<void> {
    const expected = `${reason} v${version}`
    await waitFor({ what: `${name}: ${expected}`, timeoutMs: TIMEOUT_MS, intervalMs: 50 }, async () => {
      const { status = {} } = this.#model(name)
      const rolledOut = status.conditions?.find(({ type }) => type === 'RolledOut')
      const actual = `${rolledOut?.reason ?? ''} ${status.latestVersion ?? ''}`
      const isNew = (status.observedGeneration ?? 0) >= generation
      if (!isNew || actual !== expected)
        throw new Error(`status is ${actual}, ${status.updated ?? ''} updated`)
      return await Promise.resolve(true)
    })
  }

  async stop(): Promise<void> {
    await this.#campaign.stop()
    await rm(this.#root, { recursive: true })
  }

  #model(name: string) {
    const found = this.#campaign.caches.models.list(({ metadata }) => metadata.name === name)[0]
    if (!found) throw new Error(`EdgeModel ${name} not found`)
    return found
  }
}
