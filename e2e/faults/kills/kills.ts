// In every round, kills and restarts the hub or an edge controller at a random point. The round must resume. Nodes with
// an accepted update must not retrain, and the merged updates must match the acknowledged updates.
import { writeFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { STABLE_STREAM_MS } from '#federation/wire/stream.ts'
import { RoundState_Phase, type TrainAssignment } from '#federation/wire/generated/tributary.ts'
import { CAMPAIGN } from '#federation/coordinator/testing/plans.ts'
import { tinyModel } from '#hub/testing/fakes.ts'
import { deliver, type Delivery, type RoundContext } from '../ledger/delivery.ts'
import { Rng } from '../ledger/rng.ts'
import { Ledger } from '../ledger/ledger.ts'
import { FakeOperator } from '../ledger/fake-operator.ts'
import { checkMerge } from '../ledger/oracle.ts'
import { runPod } from '../ledger/pod.ts'
import { nodeName, Topology } from '../ledger/topology.ts'
import { recoverSum, buildVector, type Shape } from '../ledger/vectors.ts'
import { killAfterDelay, killOnFirstUpdate, type KillTrigger } from './kill-trigger.ts'
import type { KillSettings } from './kill-settings.ts'
import type { KillPoint } from './kill-point.ts'
import { Restarter } from './restarter.ts'
import { RoundOnDisk } from './round-on-disk.ts'
import { crashHookUrl, readOperationCount, type CrashPoint } from './testing/crash-hook.ts'
import { selectVictim, type Victim } from './victim.ts'

const PAYLOAD_VALUES = 500
const TRAINING_MS = 300
const POINT_TIMEOUT_MS = 300_000
/** Pause after this many kills, so that the reconnect backoff of the surviving controllers resets. */
const KILLS_IN_A_ROW = 10
/** A crash point that is never reached, so the hook only counts disk operations. */
const NEVER: CrashPoint = { operation: Number.MAX_SAFE_INTEGER, when: 'before' }

export async function killAtPoints(
  settings: KillSettings,
  onPoint: (point: KillPoint) => void = () => undefined,
): Promise<KillPoint[]> {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-kills-'))
  const ordersPath = join(folder, 'orders')
  const shape = { participants: settings.participants, length: settings.participants + PAYLOAD_VALUES }
  const { participants, controllers, backoff } = settings
  const preloads = [...(settings.preloads ?? []), crashHookUrl(ordersPath)]
  const topology = await Topology.start({
    model: tinyModel(new Float32Array(shape.length)),
    participants,
    controllers,
    backoff,
    preloads: {
      hub: settings.victim === 'hub' ? preloads : [],
      controller: (zone) => (settings.victim === 'controller' && zone === 0 ? preloads : []),
    },
  })
  const campaign = new KillTest({ settings, shape, folder, ordersPath, topology })
  try {
    const points: KillPoint[] = []
    await campaign.runBaselineRounds()
    while (points.length < settings.points) {
      const point = await campaign.runRoundWithKill(points.length)
      if (!point) continue
      points.push(point)
      onPoint(point)
      // Stop at the first failure: later rounds would only repeat it.
      if (point.findings.length > 0) break
      if (points.length % KILLS_IN_A_ROW === 0) await sleep(STABLE_STREAM_MS)
    }
    return points
  } finally {
    await campaign.end()
    await topology.stop()
    await rm(folder, { recursive: true, force: true })
  }
}

interface Parts {
  readonly settings: KillSettings
  readonly shape: Shape
  readonly folder: string
  readonly ordersPath: string
  readonly topology: Topology
}

class KillTest {
  readonly #parts: Parts
  readonly #rng: Rng
  readonly #nodes: readonly string[]
  readonly #victim: Victim
  #operator: FakeOperator
  #round = 0
  #before: Float32Array
  #ledger: Ledger
  /** Duration and number of disk operations of a round without a kill. */
  #baselineMs = 0
  #operations = 0
  /** Participants whose update had been accepted when the victim was killed. */
  #accepted: ReadonlySet<number> = new Set()
  readonly #retrained: string[] = []
  #restarter: Restarter<Pick<KillPoint, 'phase' | 'accepted'>> | undefined
  #podsEnd = new AbortController()
  #pods = Promise.resolve()

  constructor(parts: Parts) {
    this.#parts = parts
    this.#rng = new Rng(parts.settings.seed)
    this.#nodes = Array.from({ length: parts.shape.participants }, (_, index) => nodeName(index))
    this.#victim = selectVictim(parts.settings.victim, parts.topology)
    this.#before = new Float32Array(parts.shape.length)
    this.#ledger = new Ledger(parts.shape.participants)
    this.#operator = this.#newOperator()
  }

  async end(): Promise<void> {
    this.#podsEnd.abort()
    await this.#pods
    this.#operator.close()
    await this.#restarter?.end()
  }

  /** Runs new pods until they all exit. A reused pod would still have the backoff delay from earlier kills. */
  async #runPods(signal: AbortSignal): Promise<void> {
    const { settings, folder, topology } = this.#parts
    await Promise.all(
      this.#nodes.map(async (node, participant) => {
        const rng = this.#rng.fork(`${node}, round ${this.#round}`)
        await runPod({
          hub: topology.hubFor(participant),
          folder: join(folder, node),
          random: rng.uniform,
          nameOf: topology.nameOf.bind(topology),
          backoff: settings.backoff,
          clockSpeed: 1,
          signal,
          train: async (assignment, way, ended) => {
            const own = rng.fork(`train ${assignment.round}`)
            return this.#train(assignment, { participant, to: way.parent, rng: own, signal: ended })
          },
          evaluate: async (ended) => await pause(rng.fork('evaluate'), ended),
        })
      }),
    )
  }

  async #train(
    { round, parameters }: TrainAssignment,
    delivery: Omit<Delivery, 'variant' | 'backoff'>,
  ): Promise<undefined> {
    if (round === this.#round && this.#accepted.has(delivery.participant)) {
      this.#retrained.push(
        `${nodeName(delivery.participant)} was asked to train again after its update was accepted`,
      )
    }
    await pause(delivery.rng, delivery.signal)
    const { settings, shape, folder } = this.#parts
    const context: RoundContext = {
      seed: settings.seed,
      campaign: CAMPAIGN,
      round,
      shape,
      folder,
      parameters: parameters?.digest ?? '',
      ledger: this.#ledger,
      nameOf: nodeName,
    }
    await deliver(context, { ...delivery, variant: 0, backoff: settings.backoff })
  }

  /** Measures the duration and the disk operations of rounds that have no kill. */
  async runBaselineRounds(): Promise<void> {
    // Run three rounds. Round 1 includes compilation, and round 2's operation count is written in round 3.
    for (let round = 0; round < 3; round++) {
      this.#setCrashPoint(NEVER)
      const startedAt = performance.now()
      await this.#startRound()
      if (round === 0) await this.#parts.topology.startControllers()
      await this.#waitForRoundEnd()
      this.#baselineMs = performance.now() - startedAt
      await this.#checkRound()
    }
    this.#operations = readOperationCount(this.#parts.ordersPath)
  }

  /** Returns undefined if the round finished before the kill point was reached. */
  async runRoundWithKill(index: number): Promise<KillPoint | undefined> {
    this.#restarter ??= new Restarter(this.#victim, () => this.#inspect())
    const rng = this.#rng.fork(`point ${index}, round ${this.#round}`)
    const nextCrash = this.#restarter.nextCrash()
    const where = this.#scheduleKill(index, rng)
    const roundEnds = this.#startRound().then(() => this.#waitForRoundEnd())
    const crash = await Promise.race([nextCrash, roundEnds.then(() => undefined)])
    where.cancel()
    if (!crash) {
      this.#setCrashPoint(NEVER)
      await this.#checkRound()
      return undefined
    }
    const back = await crash.back
    const resumedMs = await this.#timeUntilProgress(back)
    const lost = await roundEnds
    const endedMs = performance.now() - back
    const findings = lost.length > 0 ? lost : await this.#checkRound()
    return { round: this.#round, where: where.description, ...crash.scene, resumedMs, endedMs, findings }
  }

  /** Reads the round's state from disk after the victim has been killed. */
  #inspect(): Pick<KillPoint, 'phase' | 'accepted'> {
    const { accepts, volume } = this.#victim
    const nodes = accepts.flatMap((each) => this.#onDisk(each).accepted())
    this.#accepted = new Set(nodes.map((node) => this.#nodes.indexOf(node)))
    // Overwrite any unread crash point, so that it does not kill the restarted process.
    this.#setCrashPoint(NEVER)
    return { phase: this.#onDisk(volume).phase(), accepted: this.#accepted.size }
  }

  #scheduleKill(index: number, rng: Rng): KillTrigger {
    const { settings } = this.#parts
    if (settings.onceAccepted) {
      return killOnFirstUpdate(this.#victim, new RoundOnDisk(this.#victim.volume, CAMPAIGN, this.#round + 1))
    }
    return index % 2 === 0
      ? this.#killAtOperation(rng)
      : killAfterDelay(this.#victim, rng.between(0, this.#baselineMs))
  }

  #killAtOperation(rng: Rng): KillTrigger {
    const operation = rng.integer(1, this.#operations)
    const when = rng.chance(0.5) ? 'before' : 'after'
    this.#setCrashPoint({ operation, when })
    return { description: `${when} disk operation ${operation}`, cancel: () => undefined }
  }

  #setCrashPoint(crashPoint: CrashPoint): void {
    writeFileSync(this.#parts.ordersPath, JSON.stringify(crashPoint))
  }

  async #startRound(): Promise<void> {
    const { settings, topology } = this.#parts
    this.#podsEnd.abort()
    await this.#pods
    this.#accepted = new Set()
    this.#ledger = new Ledger(settings.participants)
    this.#operator.close()
    this.#operator = this.#newOperator()
    this.#round += 1
    this.#podsEnd = new AbortController()
    this.#pods = this.#runPods(this.#podsEnd.signal)
    const quorum = { minimumUpdates: settings.participants, zones: topology.zones }
    await this.#operator.plan({ round: this.#round, rounds: 10_000, nodes: this.#nodes, ...quorum })
  }

  #newOperator(): FakeOperator {
    const { hub } = this.#parts.topology
    return new FakeOperator(() => hub.endpoint, CAMPAIGN, AbortSignal.timeout(POINT_TIMEOUT_MS))
  }

  #onDisk(volume: string): RoundOnDisk {
    return new RoundOnDisk(volume, CAMPAIGN, this.#round)
  }

  /**
   * Waits for the round to finish. Returns early with a list of lost updates if the hub has lost any that it
   * acknowledged, because the round would never finish.
   */
  async #waitForRoundEnd(): Promise<string[]> {
    const ledger = this.#ledger
    let lost: string[] = []
    let acknowledged = ledger.getAckedByHub()
    await this.#operator.waitForState((state) => {
      lost = ledger.findLostUpdates(state, this.#round, nodeName, acknowledged).map(({ detail }) => detail)
      acknowledged = ledger.getAckedByHub()
      return lost.length > 0 || state.current?.phase === RoundState_Phase.DONE
    })
    return lost
  }

  /** Returns the milliseconds from the restart until the round advances or finishes. */
  async #timeUntilProgress(back: number): Promise<number> {
    const ledger = this.#ledger
    const { progressKey } = this.#victim
    const first = progressKey(await this.#operator.state())
    await this.#operator.waitForState((state) => {
      if (state.current?.phase === RoundState_Phase.DONE || progressKey(state) !== first) return true
      return ledger.findLostUpdates(state, this.#round, nodeName).length > 0
    })
    return performance.now() - back
  }

  async #checkRound(): Promise<string[]> {
    const { settings, shape, topology } = this.#parts
    const { parametersDigest, samples, received } = await this.#operator.waitForMerge(this.#round)
    const after = await this.#operator.fetchParameters(parametersDigest)
    const updates = this.#onDisk(topology.hub.directory).committed()
    const committed = updates.map(({ participant, digest }) => ({
      participant: this.#nodes.indexOf(participant),
      digest,
    }))
    const sum = recoverSum(this.#before, after, samples)
    const vectors = (participant: number): Float32Array =>
      buildVector({ seed: settings.seed, round: this.#round, participant, variant: 0 }, shape)
    const found = checkMerge(this.#ledger.entries, { sum, committed }, vectors)
    this.#before = after
    const missing =
      received === shape.participants
        ? []
        : [`only ${received} of ${shape.participants} updates were counted`]
    const all = [...found.map(({ kind, detail }) => `${kind}: ${detail}`), ...missing]
    const counted = new Set(committed.map(({ participant }) => participant))
    return [...all, ...this.#ledger.findInvalidResponses(counted), ...this.#retrained.splice(0)]
  }
}

/** Simulates the duration of training or evaluation. */
const pause = async (rng: Rng, signal: AbortSignal): Promise<void> =>
  sleep(rng.between(0, TRAINING_MS), undefined, { signal })
