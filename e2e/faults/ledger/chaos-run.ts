// One chaos run. The hub and edge controllers are separate processes and are killed repeatedly. Participants use faulty
// links. After each round, the oracle checks the merged sum against the participants' ledger.
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { computeDigest } from '#util/digest.ts'
import { CommitRecord } from '#federation/coordinator/store/records.ts'
import { CAMPAIGN } from '#federation/coordinator/testing/plans.ts'
import type { TrainAssignment } from '#federation/wire/generated/tributary.ts'
import { tinyModel } from '#hub/testing/fakes.ts'
import { runBehavior, rerunBehavior, BEHAVIORS, type Behavior, type BehaviorContext } from './behavior.ts'
import { deliver, CHAOS_BACKOFF, type Parent, type RoundContext } from './delivery.ts'
import { Rng } from './rng.ts'
import { addRound, ZERO_COUNTS, type ChaosResult, type ChaosSettings } from './counts.ts'
import { injectProcessFaults } from './process-faults.ts'
import { Ledger } from './ledger.ts'
import { checkMerge, type Finding } from './oracle.ts'
import { FakeOperator } from './fake-operator.ts'
import { openConnection, runPod, type PodConnections } from './pod.ts'
import { HUB, nodeName, parseNodeIndex, checkReplacedExited, Topology } from './topology.ts'
import { NetworkFaults } from './faulty-link.ts'
import { toBytes, recoverSum, buildVector, type Shape } from './vectors.ts'

/** Number of payload elements after the per-participant counters. */
const PAYLOAD_VALUES = 1_500
/** Link fault budgets per round. Once they are used up the links are healthy, so every run terminates. */
const FAULTS_PER_PARTICIPANT = 3
const FAULTS_PER_CONTROLLER = 6
/** About ten times the duration of a run on a busy machine. */
const RUN_TIMEOUT_MS = 10 * 60_000
/** Shortens the pods' 30 s failover timeout to less than one second. */
const CLOCK_SPEED = 50
/** How long background uploads may continue after their round is merged. */
const GRACE_MS = 1_000

export async function runChaos(settings: ChaosSettings): Promise<ChaosResult> {
  const { participants, controllers, preloads = {}, hubClockSpeed = 1 } = settings
  const shape: Shape = { participants, length: participants + PAYLOAD_VALUES }
  const rng = new Rng(settings.seed)
  const folder = await mkdtemp(join(tmpdir(), 'tributary-ledger-'))
  const [podFaults, controllerFaults] = ['link', 'link of controllers'].map(
    (name) => new NetworkFaults(rng.fork(name), 4 * shape.length),
  ) as [NetworkFaults, NetworkFaults]
  const { hub = [], controller = [] } = preloads
  const topology = await Topology.start({
    model: tinyModel(new Float32Array(shape.length)),
    participants,
    controllers,
    hubClockSpeed,
    preloads: { hub, controller: () => controller },
    networkFaults: { pods: () => podFaults.draw(), controllers: () => controllerFaults.draw() },
    backoff: CHAOS_BACKOFF,
  })
  const timeout = AbortSignal.timeout(RUN_TIMEOUT_MS)
  const operator = new FakeOperator(() => topology.hub.endpoint, CAMPAIGN, timeout)
  try {
    const begin = (): void => {
      podFaults.begin(FAULTS_PER_PARTICIPANT * participants)
      controllerFaults.begin(FAULTS_PER_CONTROLLER * controllers)
    }
    return await new ChaosRun({ settings, shape, rng, folder, topology, begin, operator, timeout }).run()
  } finally {
    operator.close()
    await topology.stop()
    await rm(folder, { recursive: true, force: true })
  }
}

interface RunContext {
  readonly settings: ChaosSettings
  readonly shape: Shape
  readonly rng: Rng
  readonly folder: string
  readonly topology: Topology
  /** Resets the link fault budgets for a new round. */
  readonly begin: () => void
  readonly operator: FakeOperator
  readonly timeout: AbortSignal
}

interface OpenRound extends RoundContext {
  readonly behaviors: readonly Behavior[]
  /** Number of training assignments that each participant has received. */
  readonly asked: number[]
  /** Background uploads, which no pod waits for. The `over` controller aborts them. */
  readonly aside: Promise<unknown>[]
  readonly over: AbortController
}

class ChaosRun {
  readonly #context: RunContext
  readonly #nodes: readonly string[]
  readonly #findings: { round: number; finding: Finding | string }[] = []
  readonly #counts = { ...ZERO_COUNTS }
  readonly #podsEnd = new AbortController()
  /** Rejects when the test harness itself fails. */
  readonly #harnessError = Promise.withResolvers<never>()
  #before: Float32Array
  #open: OpenRound | undefined

  constructor(context: RunContext) {
    this.#context = context
    this.#nodes = Array.from({ length: context.settings.participants }, (_, index) => nodeName(index))
    this.#before = new Float32Array(context.shape.length)
    this.#harnessError.promise.catch(() => undefined)
  }

  async run(): Promise<ChaosResult> {
    const { settings, topology } = this.#context
    await this.#plan(1)
    await topology.startControllers()
    const pods = this.#startPods()
    try {
      for (let round = 1; round <= settings.rounds; round++) {
        await this.#runRound(round)
        // Stop at the first failure: later rounds would only repeat it.
        if (this.#findings.length > 0) break
      }
      this.#addFindings(settings.rounds, await checkReplacedExited(topology.replaced, this.#context.timeout))
    } finally {
      this.#podsEnd.abort()
      await pods
    }
    const { reset: resets, mute: mutes, hold: holds, slow: delays, none } = topology.countFaults()
    const connections = resets + mutes + holds + delays + none
    return {
      findings: this.#findings,
      counts: { ...this.#counts, resets, mutes, holds, delays, connections },
    }
  }

  async #plan(round: number): Promise<void> {
    const { settings, operator, topology } = this.#context
    const rounds = settings.rounds
    const minimumUpdates = Math.ceil(settings.participants / 2)
    await operator.plan({ round, rounds, nodes: this.#nodes, minimumUpdates, zones: topology.zones })
  }

  async #startPods(): Promise<void> {
    const { topology, folder, rng } = this.#context
    const pods = this.#nodes.map((node, participant) =>
      runPod({
        hub: topology.hubFor(participant),
        folder: join(folder, node),
        nameOf: (endpoint) => topology.nameOf(endpoint),
        random: rng.fork(node).uniform,
        backoff: CHAOS_BACKOFF,
        clockSpeed: CLOCK_SPEED,
        signal: this.#podsEnd.signal,
        train: async (assignment, way, signal) => this.#train(participant, assignment, { way, signal }),
      }),
    )
    await Promise.all(pods).catch(this.#harnessError.reject)
  }

  async #runRound(round: number): Promise<void> {
    const { settings, operator, topology, rng } = this.#context
    this.#context.begin()
    const open = this.#openRound(round)
    await this.#plan(round)
    const end = new AbortController()
    const processFaults = injectProcessFaults({
      topology,
      round,
      ledger: open.ledger,
      rng: rng.fork(`kills ${round}`),
      end: end.signal,
      kills: settings.killsPerRound,
      counts: this.#counts,
      plan: async () => this.#plan(round),
    })
    processFaults.catch(this.#harnessError.reject)
    const merge = Promise.race([this.#harnessError.promise, this.#awaitMerge(open)])
    try {
      await merge
    } finally {
      end.abort()
      await processFaults
      setTimeout(() => open.over.abort(), GRACE_MS)
      await Promise.all(open.aside)
    }
    if (!(await merge)) return
    await this.#sendLateUploads(open)
    await this.#checkRound(open)
    if (round < settings.rounds) await operator.waitForClose(round)
  }

  /** Waits for the merge. Returns false early if the hub loses an update or acknowledges two updates of one node. */
  async #awaitMerge({ round, ledger }: RoundContext): Promise<boolean> {
    let findings: Finding[] = []
    let acknowledged = ledger.getAckedByHub()
    await this.#context.operator.waitForState((state) => {
      findings = [
        ...ledger.findLostUpdates(state, round, nodeName, acknowledged),
        ...ledger.findConflictingAcks(),
      ]
      acknowledged = ledger.getAckedByHub()
      return findings.length > 0 || (state.current?.round === round && state.current.parametersDigest !== '')
    })
    this.#addFindings(round, findings)
    return findings.length === 0
  }

  #addFindings(round: number, findings: readonly (Finding | string)[]): void {
    this.#findings.push(...findings.map((finding) => ({ round, finding })))
  }

  #openRound(round: number): OpenRound {
    const { settings, shape, folder } = this.#context
    const { behaviors = BEHAVIORS } = settings
    const open: OpenRound = {
      seed: settings.seed,
      campaign: CAMPAIGN,
      round,
      shape,
      folder,
      nameOf: nodeName,
      parameters: computeDigest(toBytes(this.#before)),
      ledger: new Ledger(shape.participants),
      behaviors: this.#nodes.map((_, node) => this.#forkRng(round, node).pick(behaviors)),
      asked: this.#nodes.map(() => 0),
      aside: [],
      over: new AbortController(),
    }
    this.#open = open
    return open
  }

  #forkRng(round: number, participant: number): Rng {
    return this.#context.rng.fork(`round ${round}, participant ${participant}`)
  }

  /** Handles a training assignment. Returns a failure reason if the participant gives up. */
  async #train(
    participant: number,
    { round, parameters }: TrainAssignment,
    { way, signal }: { way: PodConnections; signal: AbortSignal },
  ): Promise<string | undefined> {
    const open = this.#open
    // A controller that was partitioned may still send assignments for an earlier round.
    if (open?.round !== round || parameters?.digest !== open.parameters) {
      await sleep(RUN_TIMEOUT_MS, undefined, { signal })
      return undefined
    }
    const times = (open.asked[participant] = (open.asked[participant] ?? 0) + 1)
    const rng = this.#forkRng(round, participant).fork(`asked ${times}`)
    const behaviorContext = this.#createBehaviorContext({ open, participant, rng }, { way, signal })
    const behavior = open.behaviors[participant] ?? 'plain'
    const isDone = await (times === 1
      ? runBehavior(behavior, behaviorContext)
      : rerunBehavior(behavior, behaviorContext))
    if (isDone || signal.aborted) return undefined
    open.ledger.gaveUp(participant)
    return 'simulated training failure'
  }

  #createBehaviorContext(
    { open, participant, rng }: { open: OpenRound; participant: number; rng: Rng },
    { way, signal }: { way: PodConnections; signal: AbortSignal },
  ): BehaviorContext {
    const { topology, timeout } = this.#context
    const shared = { participant, rng: rng.fork('delivery') }
    const own: BehaviorContext['own'] = async (patienceMs) => {
      const patience = patienceMs === undefined ? [] : [AbortSignal.timeout(patienceMs)]
      const until = AbortSignal.any([signal, ...patience])
      return await deliver(open, { ...shared, variant: 0, to: way.parent, signal: until })
    }
    const aside: BehaviorContext['aside'] = (variant, to) => {
      const nameOf = topology.nameOf.bind(topology)
      const parent = to === 'hub' ? openConnection(topology.hubFor(participant), nameOf) : way.aside()
      const until = AbortSignal.any([timeout, open.over.signal])
      const delivery = { ...shared, rng: rng.fork('aside'), variant, to: parent, signal: until }
      open.aside.push(deliver(open, delivery).finally(parent.close).catch(this.#harnessError.reject))
    }
    return { own, aside, rng: rng.fork('acts') }
  }

  /** Uploads new and repeated updates after the merge. These late uploads must not change the sum. */
  async #sendLateUploads(open: OpenRound): Promise<void> {
    const { topology, timeout } = this.#context
    const again = open.behaviors.flatMap((behavior, participant) => {
      const rng = this.#forkRng(open.round, participant).fork('epilogue')
      const late = behavior === 'silent' && rng.chance(0.5)
      return late || rng.chance(0.1) ? [{ participant, rng }] : []
    })
    await Promise.all(
      again.map(async ({ participant, rng }) => {
        const variant = rng.chance(0.7) ? 0 : 2
        const to: Parent & { close: () => void } = openConnection(topology.hubFor(participant), () => HUB)
        await deliver(open, { participant, variant, to, signal: timeout, rng }).finally(to.close)
      }),
    )
  }

  async #checkRound({ seed, round, ledger, shape }: RoundContext): Promise<void> {
    const { operator, topology } = this.#context
    const { parametersDigest, samples } = await operator.waitForMerge(round)
    const after = await operator.fetchParameters(parametersDigest)
    const commit = join(topology.hub.directory, 'campaigns', CAMPAIGN, 'rounds', String(round), 'commit.json')
    const { updates } = CommitRecord.parse(JSON.parse(await readFile(commit, 'utf8')))
    const committed = updates.map(({ participant, digest }) => ({
      participant: parseNodeIndex(participant),
      digest,
    }))
    const merged = { sum: recoverSum(this.#before, after, samples), committed }
    const vectors = (participant: number, digest: string): Float32Array => {
      const variants = [0, 1, 2].map((variant) => buildVector({ seed, round, participant, variant }, shape))
      const match = variants.find((vector) => computeDigest(toBytes(vector)) === digest)
      return match ?? new Float32Array(shape.length)
    }
    const counted = new Set(committed.map(({ participant }) => participant))
    const findings = [...checkMerge(ledger.entries, merged, vectors), ...ledger.findInvalidResponses(counted)]
    this.#addFindings(round, findings)
    addRound(this.#counts, ledger, counted)
    this.#counts.throughControllers += updates.filter(({ through }) => through !== undefined).length
    this.#before = after
  }
}
