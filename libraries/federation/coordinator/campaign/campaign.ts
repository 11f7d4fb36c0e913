// State of one campaign: plan, rounds and participants. Changes run exclusively (`locked`) or per node (`lockedFor`)
// and are persisted before they become visible. Call `changed` afterwards to wake the runner and the streams.
import { join } from 'node:path'
import { createStrategy } from '#federation/aggregation/create-strategy.ts'
import type { Strategy } from '#federation/aggregation/strategy.ts'
import type { DownloadType } from '#federation/codecs/configuration.ts'
import { RETAINED_ROUNDS, toLateRule, type HubRules, type LateRule } from '../placement.ts'
import {
  CampaignPlanSchema,
  assertSameCampaign,
  parseStrategy,
  parseTransfer,
  type CheckedCampaignPlan,
} from '../plan/plan.ts'
import { findPlanFailure } from '../plan/protection.ts'
import { getZoneMap, withNewestEpochs } from '../plan/zone-map.ts'
import { EdgeControllers } from '../presence/edge-controllers.ts'
import { Presence } from '../presence/presence.ts'
import { listDirectory, makeDirectory, readRecord, writeRecord } from '#util/files/records.ts'
import { CampaignFailureRecord, StartRecord, type AttemptRecord } from '../store/records.ts'
import { ChangeQueue } from './change-queue.ts'
import { UpdateCodec } from './codec.ts'
import { CountedUpdates } from './counted-updates.ts'
import { Blockers } from './blockers.ts'
import { Observers, zoneKey } from './observers.ts'
import { referencedBlobs } from './referenced-blobs.ts'
import { Rejections } from './rejections.ts'
import { Round } from './round.ts'
import { SentBytes } from './sent-bytes.ts'
import type { Survey } from './survey.ts'
import { ScoreFiles } from '../store/scores.ts'

/** How long to wait for a participant to reconnect, including after a hub restart. */
export const RECONNECT_GRACE_MS = 30_000

type PlannedPod = CheckedCampaignPlan['participants'][number]

export interface CampaignsByUid {
  get(uid: string): Campaign | undefined
}

export class Campaign {
  readonly directory: string
  readonly strategy: Strategy
  readonly download: DownloadType
  /** Set if a late update may be merged in a later round instead of being dropped. */
  readonly lateRule: LateRule | undefined
  /** Accepted updates, indexed by the round in which they are merged. */
  readonly counted = new CountedUpdates()
  readonly sent = new SentBytes()
  readonly rejections = new Rejections(this)
  readonly presence: Presence
  /** The evaluators' scores of the base version. */
  readonly baseScores: ScoreFiles
  /** With FedBuff all nodes compete for one buffer, so per-node changes must run exclusively. */
  readonly #sharesBuffer: boolean
  readonly blockers = new Blockers(() => this.changed())
  readonly #rounds = new Map<number, Round>()
  readonly #observers = new Observers()
  readonly #abort = new AbortController()
  #codec: UpdateCodec | undefined
  #plan: CheckedCampaignPlan
  #podByNode: ReadonlyMap<string, PlannedPod>
  #start: StartRecord | undefined
  #failure: CampaignFailureRecord | undefined
  #survey: Survey | undefined
  #hubRules: HubRules | undefined
  #startedMs = 0
  /** The highest number in `#rounds`. */
  #newest = 0
  readonly #changes = new ChangeQueue(this.#abort.signal)

  private constructor(directory: string, plan: CheckedCampaignPlan) {
    this.directory = directory
    this.baseScores = new ScoreFiles(directory)
    const configuration = parseStrategy(plan.training)
    this.strategy = createStrategy(configuration)
    this.download = parseTransfer(plan.training).download.type
    this.lateRule = toLateRule(configuration, plan.lateUpdates)
    this.#sharesBuffer = this.lateRule?.bufferSize !== undefined
    this.#plan = plan
    this.#failure = findPlanFailure(plan)
    this.#podByNode = indexPodsByNode(plan)
    this.presence = new Presence(new EdgeControllers(directory, () => this.changed()), () => this.#plan)
  }

  static async create(directory: string, plan: CheckedCampaignPlan): Promise<Campaign> {
    await makeDirectory(directory)
    await writeRecord(join(directory, 'plan.json'), plan)
    return new Campaign(directory, plan)
  }

  static async load(directory: string): Promise<Campaign | undefined> {
    const plan = await readRecord(join(directory, 'plan.json'), CampaignPlanSchema)
    if (!plan) return undefined
    const campaign = new Campaign(directory, plan)
    campaign.sent.markPartial()
    campaign.#start = await readRecord(join(directory, 'start.json'), StartRecord)
    campaign.#failure ??= await readRecord(join(directory, 'failure.json'), CampaignFailureRecord)
    await campaign.presence.controllers.load()
    await campaign.rejections.load()
    await campaign.baseScores.load()
    for (const name of await listDirectory(join(directory, 'rounds'))) {
      const round = await Round.load(join(directory, 'rounds', name))
      if (round) campaign.add(round)
    }
    return campaign
  }

  get plan(): CheckedCampaignPlan {
    return this.#plan
  }

  get uid(): string {
    return this.plan.uid
  }

  /** Graphs and initial parameters. Undefined until the graphs are compiled. */
  get start(): StartRecord | undefined {
    return this.#start
  }

  get failure(): CampaignFailureRecord | undefined {
    return this.#failure
  }

  /** Set when the data survey begins. The survey runs before `start` is set. */
  get survey(): Survey | undefined {
    return this.#survey
  }

  /** Set only on an edge controller. */
  get hubRules(): HubRules | undefined {
    return this.#hubRules
  }

  /** When this process began to run the campaign. */
  get startedMs(): number {
    return this.#startedMs
  }

  /** Aborted when the campaign is deleted or the hub stops. */
  get signal(): AbortSignal {
    return this.#abort.signal
  }

  get rounds(): ReadonlyMap<number, Round> {
    return this.#rounds
  }

  get current(): Round | undefined {
    return this.#rounds.get(this.#newest)
  }

  locked<T>(change: () => Promise<T>): Promise<T> {
    return this.#changes.run(change)
  }

  lockedFor<T>(node: string, change: () => Promise<T>): Promise<T> {
    return this.#sharesBuffer ? this.locked(change) : this.#changes.runForNode(node, change)
  }

  /** Subscribes to changes. `name` limits the subscription to one node or zone. Returns an unsubscribe function. */
  observe(observer: () => void, name?: string): () => void {
    return this.#observers.add(observer, name)
  }

  /** Schedules a notification of all observers. Bursts of changes are coalesced. */
  changed(): void {
    this.#observers.changed()
  }

  /** Like `changed()`, but for a change that affects only these nodes and their zones. */
  changedFor(...nodes: readonly string[]): void {
    const zones = nodes.flatMap((node) => this.presence.getZone(node)?.name ?? [])
    this.#observers.changed(this.#sharesBuffer ? undefined : [...nodes, ...zones.map(zoneKey)])
  }

  begin(nowMs: number): void {
    this.#startedMs = nowMs
  }

  /** Tells pods and edge controllers to clean up. This is not saved, as the campaign is about to be deleted. */
  end(reason: string): void {
    this.#plan = { ...this.#plan, finished: true, finishedReason: reason, controllersStay: false }
    this.#observers.notify()
  }

  /** Stops all of this process's work on the campaign. */
  async stop(): Promise<void> {
    this.#abort.abort()
    this.presence.controllers.stop()
    await this.#changes.drain()
    this.#observers.notify()
  }

  async applyPlan(planned: CheckedCampaignPlan, nowMs: number): Promise<void> {
    const isNew = await this.locked(async () => {
      const { tiers, revision } = this.plan
      const reading = planned.reading ?? this.plan.reading
      const plan = { ...planned, tiers: withNewestEpochs(tiers, planned.tiers), revision, reading }
      assertSameCampaign(this.plan, plan)
      const isNew = JSON.stringify(plan) !== JSON.stringify(this.plan)
      if (isNew) {
        await this.presence.controllers.replace(this.plan.tiers, plan.tiers, nowMs)
        await writeRecord(join(this.directory, 'plan.json'), plan)
        this.#switchPlan(plan, nowMs)
      }
      // Also runs for an unchanged plan, because the previous write may have failed on a full disk.
      await this.#pauseOrResume(nowMs)
      return isNew
    })
    // The operator reapplies the plan on every notification, so notifying without a change would loop.
    if (isNew) this.changed()
  }

  setHubRules(rules: HubRules): void {
    this.#hubRules = rules
  }

  startSurvey(survey: Survey): Survey {
    this.#survey = survey
    return survey
  }

  async saveStart(record: StartRecord): Promise<void> {
    await writeRecord(join(this.directory, 'start.json'), record)
    this.#start = record
  }

  async saveFailure(record: CampaignFailureRecord): Promise<void> {
    await writeRecord(join(this.directory, 'failure.json'), record)
    this.#failure = record
  }

  roundDirectory(number: number): string {
    return join(this.directory, 'rounds', String(number))
  }

  /** Opens a round, or a new attempt at the current one. */
  async open(attempt: AttemptRecord): Promise<void> {
    const { current } = this
    if (current?.number === attempt.round) await current.saveAttempt(attempt)
    else this.add(await Round.create(this.roundDirectory(attempt.round), attempt))
  }

  /** Registers a round that is already persisted. */
  add(round: Round): void {
    this.#rounds.set(round.number, round)
    this.#newest = Math.max(this.#newest, round.number)
    for (const update of round.updates.values()) this.counted.add(round.number, update)
  }

  /** Removes rounds that can no longer receive updates and are not shown in the status. */
  async pruneOldRounds(): Promise<void> {
    const retainedCount = Math.max(RETAINED_ROUNDS, (this.lateRule?.maxStaleness ?? 0) + 1)
    const newest = this.#newest
    for (const round of [...this.#rounds.values()].filter(({ number }) => number <= newest - retainedCount)) {
      this.#rounds.delete(round.number)
      this.counted.delete(round.number)
      await round.remove()
    }
  }

  /** Throws until the campaign's graphs are compiled. */
  get codec(): UpdateCodec {
    if (!this.#start) throw new Error(`campaign ${this.uid} has not started`)
    this.#codec ??= new UpdateCodec(
      parseTransfer(this.#plan.training).upload.codec,
      this.#start,
      this.strategy.sections.length,
    )
    return this.#codec
  }

  /** The pod that may act for a node in this campaign. */
  getPod(node: string): string | undefined {
    return this.#podByNode.get(node)?.pod
  }

  /** Whether the node's pod is still starting. Always false unless the plan has `offlineSeconds`. */
  isStarting(node: string): boolean {
    return this.#podByNode.get(node)?.isStarting === true
  }

  referencedBlobs(): string[] {
    return referencedBlobs(this)
  }

  /** After a hub restart, extends the deadline so that nodes have time to reconnect. */
  getDeadline(round: Round): number {
    const { openedMs, deadlineMs } = round.attempt
    if (!round.isCollecting() || this.startedMs <= openedMs) return deadlineMs
    return Math.max(deadlineMs, this.startedMs + RECONNECT_GRACE_MS)
  }

  /** Adopts the plan. A pod that is new, starting or in a new zone gets the full `offlineSeconds` to connect. */
  #switchPlan(plan: CheckedCampaignPlan, nowMs: number): void {
    const pods = indexPodsByNode(plan)
    for (const node of pods.keys()) {
      const isMoved = this.presence.getZone(node)?.name !== getZoneMap(plan).getZoneByNode(node)?.name
      const isNew = this.getPod(node) === undefined || this.isStarting(node)
      if (isNew || isMoved) this.presence.update(node, { expectedMs: nowMs })
    }
    this.#plan = plan
    this.#podByNode = pods
  }

  /** Pauses the round's deadline while the plan has no round, and resumes it afterwards. */
  async #pauseOrResume(nowMs: number): Promise<void> {
    const round = this.current
    if (!round?.isCollecting()) return
    const { pausedMs, ...attempt } = round.attempt
    const hasRound = this.plan.round !== undefined
    if (!hasRound && pausedMs === undefined) await round.saveAttempt({ ...attempt, pausedMs: nowMs })
    if (hasRound && pausedMs !== undefined) {
      const pausedForMs = (attempt.pausedForMs ?? 0) + nowMs - pausedMs
      await round.saveAttempt({ ...attempt, pausedForMs, deadlineMs: attempt.deadlineMs + nowMs - pausedMs })
    }
  }
}

function indexPodsByNode({ participants, evaluators }: CheckedCampaignPlan): ReadonlyMap<string, PlannedPod> {
  return new Map([...participants, ...(evaluators?.nodes ?? [])].map((pod) => [pod.node, pod]))
}
