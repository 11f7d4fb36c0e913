// Kills a hub once per round while it merges under a Nodes guarantee, and restarts it. Each round must draw one noise
// key, end with the bits of an undisturbed merge with that key, and leave the key nowhere on the volume.
import { existsSync } from 'node:fs'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { NOISE_KEY_FILE } from '#federation/coordinator/merging/noise-key.ts'
import { CAMPAIGN, campaignPlan } from '#federation/coordinator/testing/plans.ts'
import {
  RoundState_Phase as Phase,
  type ControlClient,
  type RoundState,
} from '#federation/wire/generated/tributary.ts'
import { createClients, patch, sha256 } from '#hub/testing/clients.ts'
import { applyCampaign, applyModel, getCampaign } from '#hub/testing/control.ts'
import { operatorToken, podToken, tinyModel } from '#hub/testing/fakes.ts'
import { KillableHub } from '#hub/testing/killable-hub.ts'
import { modelPlan, until } from '#hub/testing/scenario.ts'
import { ignoreMissing } from '#util/files/disk-errors.ts'
import type { CrashPoint } from '../kills/testing/crash-hook.ts'
import { buildUpdate, NODES, PARAMETERS, ReferenceCampaign, TRAINING } from './reference.ts'
import { HOOK_FILES, mergeHookUrl } from './testing/merge-hook.ts'

export interface NoisePoint extends CrashPoint {
  /** What the kill left on the disk. */
  readonly stage:
    | 'before the key'
    | 'while merging'
    | 'with result and key'
    | 'after the deletion'
    | 'not killed'
  readonly findings: readonly string[]
}

/** The hub's clock runs this much faster, because no pod connects and every round waits for its evaluations. */
const CLOCK_SPEED = 100

/** Spreads `count` kills evenly over the disk operations of a merge. The last is just before the key's deletion. */
export async function killMerges(
  count: number,
  onPoint?: (point: NoisePoint) => void,
): Promise<NoisePoint[]> {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-noise-'))
  const model = tinyModel(new Float32Array(PARAMETERS))
  const hub = await KillableHub.create(model, { preloads: [mergeHookUrl(folder)], clockSpeed: CLOCK_SPEED })
  try {
    const run = new NoiseRun(hub, folder)
    // The first merge has no state to read, so the second shows how many operations there are.
    for (const round of [1, 2]) {
      const { findings } = await run.round(round, undefined)
      if (findings.length > 0) throw new Error(`round ${round} failed without a kill: ${findings.join('; ')}`)
    }
    const moments = 2 * Number(await readFile(join(folder, HOOK_FILES.operations), 'utf8'))
    const points: NoisePoint[] = []
    for (let index = 0; index < count; index++) {
      const moment = Math.round((index * (moments - 2)) / Math.max(1, count - 1))
      const crashPoint = {
        operation: 1 + Math.floor(moment / 2),
        when: moment % 2 ? 'after' : 'before',
      } as const
      const point = { ...crashPoint, ...(await run.round(3 + index, crashPoint)) }
      points.push(point)
      onPoint?.(point)
    }
    return points
  } finally {
    await hub.remove()
    await rm(folder, { recursive: true, force: true })
  }
}

class NoiseRun {
  readonly #hub: KillableHub
  readonly #folder: string
  readonly #reference = new ReferenceCampaign()
  #parameters = sha256(Buffer.alloc(4 * PARAMETERS))

  constructor(hub: KillableHub, folder: string) {
    this.#hub = hub
    this.#folder = folder
  }

  async round(
    round: number,
    crashPoint: CrashPoint | undefined,
  ): Promise<Pick<NoisePoint, 'stage' | 'findings'>> {
    await writeFile(join(this.#folder, HOOK_FILES.keys), '')
    if (crashPoint) await writeFile(join(this.#folder, HOOK_FILES.crashPoint), JSON.stringify(crashPoint))
    await this.#open(round)
    for (const node of NODES) await this.#send(node, round)
    let stage: NoisePoint['stage'] = 'not killed'
    let done: RoundState | undefined
    await until(async () => {
      if (!this.#hub.isRunning) {
        stage = this.#findStage(round)
        await this.#hub.start()
      }
      done = await this.#readRound().catch(() => undefined)
      return done?.phase === Phase.DONE
    })
    return { stage, findings: await this.#check(round, done) }
  }

  async #open(round: number): Promise<void> {
    const limits = {
      minimumUpdates: NODES.length,
      deadlineSeconds: 86_400,
      rounds: 10_000,
      population: NODES.length,
    }
    const plan = campaignPlan({
      training: TRAINING,
      participants: NODES.map((node) => ({ node, pod: `pod-${node}` })),
      round: { round, attempt: 1, participants: NODES, ...limits },
      evaluationDeadlineSeconds: 1,
    })
    await this.#control(async (control) => {
      await applyModel(control, modelPlan(), operatorToken)
      await applyCampaign(control, plan, operatorToken)
    })
    await until(async () => (await this.#readRound())?.round === round)
  }

  /** The hub may die before it acknowledges the last update, which it has accepted by then. */
  async #send(participant: string, round: number): Promise<void> {
    const bytes = Buffer.from(buildUpdate(participant, round).buffer)
    const update = { campaign: CAMPAIGN, round, participant, bytes, samples: 1, steps: 1, loss: 0 }
    const response = await patch(
      this.#hub.endpoint,
      { ...update, parameters: this.#parameters },
      { token: podToken(participant) },
    ).catch((error: unknown) => {
      if (participant !== NODES.at(-1)) throw error
    })
    if (response && response.status !== 201) throw new Error(`upload failed: ${response.body.toString()}`)
  }

  #findStage(round: number): NoisePoint['stage'] {
    const directory = join(this.#hub.directory, 'campaigns', CAMPAIGN, 'rounds', String(round))
    const hasKey = existsSync(join(directory, NOISE_KEY_FILE))
    if (existsSync(join(directory, 'result.json')))
      return hasKey ? 'with result and key' : 'after the deletion'
    return hasKey ? 'while merging' : 'before the key'
  }

  async #check(round: number, done: RoundState | undefined): Promise<string[]> {
    const lines = (await readFile(join(this.#folder, HOOK_FILES.keys), 'utf8')).split('\n').filter(Boolean)
    const [key = ''] = lines.map((line) => (JSON.parse(line) as { key: string }).key)
    const { clippingNorm } = this.#reference
    const expected = await this.#reference.merge(round, Buffer.from(key, 'base64'))
    this.#parameters = done?.parametersDigest ?? ''
    return [
      ...(lines.length === 1 ? [] : [`drew ${lines.length} keys`]),
      ...(this.#parameters === expected ? [] : ['the parameters differ from those of an undisturbed merge']),
      ...(done?.clipping?.norm === clippingNorm ? [] : ['the clipping norm differs']),
      ...(await this.#findKeys(key)).map((path) => `${path} has a noise key`),
    ]
  }

  /** Also finds temporary files, and keys under any other name. The hub may be deleting old rounds meanwhile. */
  async #findKeys(key: string): Promise<string[]> {
    const list = () =>
      readdir(this.#hub.directory, { recursive: true, withFileTypes: true }).catch(ignoreMissing)
    let entries = await list()
    while (!entries) entries = await list()
    const found: string[] = []
    for (const entry of entries.filter((one) => one.isFile())) {
      const path = join(entry.parentPath, entry.name)
      const bytes = await readFile(path).catch(ignoreMissing)
      if (entry.name.startsWith(NOISE_KEY_FILE) || bytes?.includes(key)) found.push(path)
    }
    return found
  }

  async #readRound(): Promise<RoundState | undefined> {
    const request = { uid: CAMPAIGN }
    const { current } = await this.#control((control) => getCampaign(control, request, operatorToken))
    return current
  }

  /** A new connection each time, as the old one would back off after a kill. */
  async #control<T>(work: (control: ControlClient) => Promise<T>): Promise<T> {
    const clients = createClients(this.#hub.endpoint)
    return work(clients.control).finally(() => clients.close())
  }
}
