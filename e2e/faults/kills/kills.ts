// Kills the hub or an edge controller at a random point of every round and restarts it. The round must resume: no
// participant retrains an accepted update, and the merged updates match the acknowledged ones.
import { writeFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { GOOD_STREAM_MS } from '#federation/wire/stream.ts'
import { RoundState_Phase, type TrainAssignment } from '#federation/wire/generated/tributary.ts'
import { CAMPAIGN } from '#federation/coordinator/testing/plans.ts'
import { tinyModel } from '#operator/hub/testing/fakes.ts'
import { deliver, type Delivery, type RoundAtEdge } from '../ledger/delivery.ts'
import { Dice } from '../ledger/dice.ts'
import { Ledger } from '../ledger/ledger.ts'
import { StormOperator } from '../ledger/operator.ts'
import { judge } from '../ledger/oracle.ts'
import { runPod } from '../ledger/pod.ts'
import { nodeName, Tree } from '../ledger/tree.ts'
import { sumBehind, vectorOf, type Shape } from '../ledger/vectors.ts'
import { afterTime, onceAccepted, type Aim } from './aim.ts'
import type { KillSettings } from './kill-settings.ts'
import type { Point } from './point.ts'
import { Revival } from './revival.ts'
import { RoundOnDisk } from './round-on-disk.ts'
import { assassin, countedAt, type Orders } from './testing/assassin.ts'
import { victimOf, type Victim } from './victim.ts'

const PAYLOAD_VALUES = 500
const TRAINING_MS = 300
const POINT_TIMEOUT_MS = 300_000
/** After this many kills, pause so that reconnect backoff resets. It would otherwise keep growing in surviving controllers. */
const KILLS_IN_A_ROW = 10
/** Never triggers a kill, but still counts disk operations. */
const NEVER: Orders = { operation: Number.MAX_SAFE_INTEGER, when: 'before' }

export async function killAtPoints(
  settings: KillSettings,
  onPoint: (point: Point) => void = () => undefined,
): Promise<Point[]> {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-kills-'))
  const ordersPath = join(folder, 'orders')
  const shape = { participants: settings.participants, length: settings.participants + PAYLOAD_VALUES }
  const { participants, controllers, backoff } = settings
  const preloads = [...(settings.preloads ?? []), assassin(ordersPath)]
  const tree = await Tree.plant({
    ...{ model: tinyModel(new Float32Array(shape.length)), participants, controllers, backoff },
    preloads: {
      hub: settings.victim === 'hub' ? preloads : [],
      controller: (zone) => (settings.victim === 'controller' && zone === 0 ? preloads : []),
    },
  })
  const campaign = new KilledCampaign({ settings, shape, folder, ordersPath, tree })
  try {
    const points: Point[] = []
    await campaign.calmRounds()
    while (points.length < settings.points) {
      const point = await campaign.roundWithKill(points.length)
      if (!point) continue
      points.push(point)
      onPoint(point)
      // Stop at the first failure: later rounds would only repeat it.
      if (point.findings.length > 0) break
      if (points.length % KILLS_IN_A_ROW === 0) await sleep(GOOD_STREAM_MS)
    }
    return points
  } finally {
    await campaign.end()
    await tree.fell()
    await rm(folder, { recursive: true, force: true })
  }
}

interface Parts {
  readonly settings: KillSettings
  readonly shape: Shape
  readonly folder: string
  readonly ordersPath: string
  readonly tree: Tree
}

class KilledCampaign {
  readonly #parts: Parts
  readonly #dice: Dice
  readonly #nodes: readonly string[]
  readonly #victim: Victim
  #operator: StormOperator
  #round = 0
  #before: Float32Array
  #ledger: Ledger
  /** Duration and number of disk operations of a round without a kill. */
  #calmMs = 0
  #operations = 0
  /** Participants whose update had been accepted when the victim was killed. */
  #accepted: ReadonlySet<number> = new Set()
  readonly #retrained: string[] = []
  #revival: Revival<Pick<Point, 'phase' | 'accepted'>> | undefined
  #podsEnd = new AbortController()
  #pods = Promise.resolve()

  constructor(parts: Parts) {
    this.#parts = parts
    this.#dice = new Dice(parts.settings.seed)
    this.#nodes = Array.from({ length: parts.shape.participants }, (_, index) => nodeName(index))
    this.#victim = victimOf(parts.settings.victim, parts.tree)
    this.#before = new Float32Array(parts.shape.length)
    this.#ledger = new Ledger(parts.shape.participants)
    this.#operator = this.#newOperator()
  }

  async end(): Promise<void> {
    this.#podsEnd.abort()
    await this.#pods
    this.#operator.close()
    await this.#revival?.end()
  }

  /** Starts fresh pods for a round, so that earlier kills do not affect their backoff. Resolves when all exit. */
  async #runPods(signal: AbortSignal): Promise<void> {
    const { settings, folder, tree } = this.#parts
    await Promise.all(
      this.#nodes.map(async (node, participant) => {
        const dice = this.#dice.fork(`${node}, round ${this.#round}`)
        await runPod({
          ...{ hub: tree.hubFor(participant), folder: join(folder, node), random: dice.uniform },
          ...{ nameOf: tree.nameOf.bind(tree), backoff: settings.backoff, clockSpeed: 1, signal },
          train: async (assignment, way, ended) => {
            const own = dice.fork(`train ${assignment.round}`)
            return this.#train(assignment, { participant, to: way.parent, dice: own, signal: ended })
          },
          evaluate: async (ended) => await pause(dice.fork('evaluate'), ended),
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
    await pause(delivery.dice, delivery.signal)
    const at = { ...this.#atEdge(parameters?.digest ?? ''), round }
    await deliver(at, { ...delivery, variant: 0, backoff: this.#parts.settings.backoff })
  }

  /** Runs rounds without a kill to measure their duration and number of disk operations. */
  async calmRounds(): Promise<void> {
    // Round 1 includes compilation. The operation count of round 2 is only written when round 3 starts.
    for (let calm = 0; calm < 3; calm++) {
      this.#order(NEVER)
      const begun = performance.now()
      await this.#begin()
      if (calm === 0) await this.#parts.tree.startControllers()
      await this.#closed()
      this.#calmMs = performance.now() - begun
      await this.#judge()
    }
    this.#operations = countedAt(this.#parts.ordersPath)
  }

  /** Returns undefined if the round finished before the kill point was reached. */
  async roundWithKill(index: number): Promise<Point | undefined> {
    this.#revival ??= new Revival(this.#victim, () => this.#inspect())
    const dice = this.#dice.fork(`point ${index}, round ${this.#round}`)
    const dies = this.#revival.death()
    const where = this.#aim(index, dice)
    const roundEnds = this.#begin().then(() => this.#closed())
    const death = await Promise.race([dies, roundEnds.then(() => undefined)])
    where.cancel()
    if (!death) {
      this.#order(NEVER)
      await this.#judge()
      return undefined
    }
    const back = await death.back
    const resumedMs = await this.#progress(back)
    const lost = await roundEnds
    const endedMs = performance.now() - back
    const findings = lost.length > 0 ? lost : await this.#judge()
    return { round: this.#round, where: where.words, ...death.scene, resumedMs, endedMs, findings }
  }

  /** Reads the round's state from disk after the victim has been killed. */
  #inspect(): Pick<Point, 'phase' | 'accepted'> {
    const { accepts, volume } = this.#victim
    const nodes = accepts.flatMap((each) => this.#onDisk(each).accepted())
    this.#accepted = new Set(nodes.map((node) => this.#nodes.indexOf(node)))
    // Overwrite any unread crash point, so that it does not kill the restarted process.
    this.#order(NEVER)
    return { phase: this.#onDisk(volume).phase(), accepted: this.#accepted.size }
  }

  #aim(index: number, dice: Dice): Aim {
    const { settings } = this.#parts
    if (settings.onceAccepted) {
      return onceAccepted(this.#victim, new RoundOnDisk(this.#victim.volume, CAMPAIGN, this.#round + 1))
    }
    return index % 2 === 0 ? this.#atOperation(dice) : afterTime(this.#victim, dice.between(0, this.#calmMs))
  }

  #atOperation(dice: Dice): Aim {
    const operation = dice.integer(1, this.#operations)
    const when = dice.chance(0.5) ? 'before' : 'after'
    this.#order({ operation, when })
    return { words: `${when} disk operation ${operation}`, cancel: () => undefined }
  }

  #order(orders: Orders): void {
    writeFileSync(this.#parts.ordersPath, JSON.stringify(orders))
  }

  async #begin(): Promise<void> {
    const { settings, tree } = this.#parts
    this.#podsEnd.abort()
    await this.#pods
    this.#accepted = new Set()
    this.#ledger = new Ledger(settings.participants)
    this.#operator.close()
    this.#operator = this.#newOperator()
    this.#round += 1
    this.#podsEnd = new AbortController()
    this.#pods = this.#runPods(this.#podsEnd.signal)
    const quorum = { minimumUpdates: settings.participants, zones: tree.zones }
    await this.#operator.plan({ round: this.#round, rounds: 10_000, nodes: this.#nodes, ...quorum })
  }

  #newOperator(): StormOperator {
    const { hub } = this.#parts.tree
    return new StormOperator(() => hub.endpoint, CAMPAIGN, AbortSignal.timeout(POINT_TIMEOUT_MS))
  }

  #onDisk(volume: string): RoundOnDisk {
    return new RoundOnDisk(volume, CAMPAIGN, this.#round)
  }

  #atEdge(parameters: string): RoundAtEdge {
    const { settings, shape, folder } = this.#parts
    return {
      ...{ seed: settings.seed, campaign: CAMPAIGN, round: this.#round, shape, parameters, folder },
      ...{ ledger: this.#ledger, nameOf: nodeName },
    }
  }

  /** Waits for the round to finish. Returns early with any lost acknowledged updates, which would block it forever. */
  async #closed(): Promise<string[]> {
    const ledger = this.#ledger
    let lost: string[] = []
    let sure = ledger.whoSawAcknowledgements()
    await this.#operator.until((state) => {
      lost = ledger.unknownTo(state, this.#round, nodeName, sure).map(({ detail }) => detail)
      sure = ledger.whoSawAcknowledgements()
      return lost.length > 0 || state.current?.phase === RoundState_Phase.DONE
    })
    return lost
  }

  /** Returns the milliseconds from the restart until the round advances or finishes. */
  async #progress(back: number): Promise<number> {
    const ledger = this.#ledger
    const { stepOf } = this.#victim
    const first = stepOf(await this.#operator.state())
    await this.#operator.until((state) => {
      if (state.current?.phase === RoundState_Phase.DONE || stepOf(state) !== first) return true
      return ledger.unknownTo(state, this.#round, nodeName).length > 0
    })
    return performance.now() - back
  }

  async #judge(): Promise<string[]> {
    const { settings, shape, tree } = this.#parts
    const { parametersDigest, samples, received } = await this.#operator.merged(this.#round)
    const after = await this.#operator.parameters(parametersDigest)
    const updates = this.#onDisk(tree.hub.directory).committed()
    const committed = updates.map(({ participant, digest }) => ({
      participant: this.#nodes.indexOf(participant),
      digest,
    }))
    const sum = sumBehind(this.#before, after, samples)
    const vectors = (participant: number): Float32Array =>
      vectorOf({ seed: settings.seed, round: this.#round, participant, variant: 0 }, shape)
    const found = judge(this.#ledger.entries, { sum, committed }, vectors)
    this.#before = after
    const missing =
      received === shape.participants
        ? []
        : [`only ${received} of ${shape.participants} updates were counted`]
    const all = [...found.map(({ kind, detail }) => `${kind}: ${detail}`), ...missing]
    const counted = new Set(committed.map(({ participant }) => participant))
    return [...all, ...this.#ledger.wrongAnswers(counted), ...this.#retrained.splice(0)]
  }
}

/** Simulates the duration of training or evaluation. */
const pause = async (dice: Dice, signal: AbortSignal): Promise<void> =>
  sleep(dice.between(0, TRAINING_MS), undefined, { signal })
