// One campaign: its plan, its rounds, and who takes part. Changes run alone (`locked`) or beside those of other nodes (`lockedFor`), and are on
// the disk before they show. Whoever changed something calls `changed`, so that the runner and the streams look again.
import { join } from 'node:path'
import { strategyOf } from '#federation/aggregation/strategies.ts'
import type { Strategy } from '#federation/aggregation/strategy.ts'
import type { DownloadType } from '#federation/tensors/configuration.ts'
import { HISTORY, lateRuleOf, type HubRules, type LateRule } from '../placement.ts'
import {
  CampaignPlanSchema,
  refuseChanges,
  strategyConfigurationOf,
  transferOf,
  type CheckedCampaignPlan,
} from '../plan/plans.ts'
import { withNewestEpochs } from '../plan/zone-map.ts'
import { EdgeControllers } from '../presence/edge-controllers.ts'
import { Presence } from '../presence/presence.ts'
import { listDirectory, makeDirectory, readRecord, writeRecord } from '../store/files.ts'
import { CampaignFailureRecord, StartRecord, type AttemptRecord } from '../store/records.ts'
import { ChangeQueue } from './change-queue.ts'
import { UpdateCodec } from './codec.ts'
import { CountedUpdates } from './counted-updates.ts'
import { Hindrances } from './hindrances.ts'
import { Observers, zoneKey } from './observers.ts'
import { referencedBlobs } from './referenced-blobs.ts'
import { Round } from './round.ts'
import type { Survey } from './survey.ts'

/** How long the hub waits for a participant that lost its connection; after a restart of the hub, for all of them. */
export const RECONNECT_GRACE_MS = 30_000

const IDENTITY = ['namespace', 'name', 'modelUid', 'training', 'lateUpdates'] as const

/** Where services find the campaign that a caller names. */
export interface CampaignsByUid {
  get(uid: string): Campaign | undefined
}

export class Campaign {
  readonly directory: string
  /** How updates are merged; it never changes. */
  readonly strategy: Strategy
  /** What nodes fetch of merged parameters; it never changes. */
  readonly download: DownloadType
  /** Set when an update may count in a later round than the one it was trained from; it never changes. */
  readonly lateRule: LateRule | undefined
  /** The accepted updates by the round that they count in. */
  readonly counted = new CountedUpdates()
  readonly presence: Presence
  /** An update that fills a buffer leaves no room for those of others. */
  readonly #sharesBuffer: boolean
  readonly hindrances = new Hindrances(() => this.changed())
  readonly #rounds = new Map<number, Round>()
  readonly #observers = new Observers()
  readonly #abort = new AbortController()
  #codec: UpdateCodec | undefined
  #plan: CheckedCampaignPlan
  #podByNode: ReadonlyMap<string, string>
  #start: StartRecord | undefined
  #failure: CampaignFailureRecord | undefined
  #survey: Survey | undefined
  #hubRules: HubRules | undefined
  #startedMs = 0
  readonly #changes = new ChangeQueue(this.#abort.signal)

  private constructor(directory: string, plan: CheckedCampaignPlan) {
    this.directory = directory
    const configuration = strategyConfigurationOf(plan.training)
    this.strategy = strategyOf(configuration)
    this.download = transferOf(plan.training).download.type
    this.lateRule = lateRuleOf(configuration, plan.lateUpdates)
    this.#sharesBuffer = this.lateRule?.bufferSize !== undefined
    this.#plan = plan
    this.#podByNode = podByNode(plan)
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
    campaign.#start = await readRecord(join(directory, 'start.json'), StartRecord)
    campaign.#failure = await readRecord(join(directory, 'failure.json'), CampaignFailureRecord)
    await campaign.presence.controllers.load()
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

  /** What the campaign works with; undefined before its graphs are compiled. */
  get start(): StartRecord | undefined {
    return this.#start
  }

  get failure(): CampaignFailureRecord | undefined {
    return this.#failure
  }

  /** Set once nodes are asked what their data look like, which is before the campaign has a start. */
  get survey(): Survey | undefined {
    return this.#survey
  }

  /** Set at an edge controller. */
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
    return this.#rounds.get(Math.max(0, ...this.#rounds.keys()))
  }

  locked<T>(change: () => Promise<T>): Promise<T> {
    return this.#changes.run(change)
  }

  lockedFor<T>(node: string, change: () => Promise<T>): Promise<T> {
    return this.#sharesBuffer ? this.locked(change) : this.#changes.runForNode(node, change)
  }

  /**
   * Calls back whenever something may have changed. The returned function ends that.
   * @param name of a node or zone, if nothing else is followed
   */
  observe(observer: () => void, name?: string): () => void {
    return this.#observers.add(observer, name)
  }

  /** Has the observers look again soon, once for many changes in a moment. */
  changed(): void {
    this.#observers.changed()
  }

  /** The same where only these nodes, and their zones, can be told something else than before. */
  changedFor(...nodes: readonly string[]): void {
    const zones = nodes.flatMap((node) => this.presence.zoneOf(node)?.name ?? [])
    this.#observers.changed(this.#sharesBuffer ? undefined : [...nodes, ...zones.map(zoneKey)])
  }

  begin(nowMs: number): void {
    this.#startedMs = nowMs
  }

  /**
   * Tells all who follow it that it is over, before it is stopped for good: pods and edge controllers then clear away what they keep
   * of it on their nodes. Nothing of this is written down, as what is goes next.
   */
  end(reason: string): void {
    this.#plan = { ...this.#plan, finished: true, finishedReason: reason, controllersStay: false }
    this.#observers.notify()
  }

  /** Ends everything that goes on for this campaign in this process. */
  async stop(): Promise<void> {
    this.#abort.abort()
    this.presence.controllers.stop()
    await this.#changes.ended()
    this.#observers.notify()
  }

  async applyPlan(planned: CheckedCampaignPlan, nowMs: number): Promise<void> {
    const isNew = await this.locked(async () => {
      const plan = { ...planned, tiers: withNewestEpochs(this.plan.tiers, planned.tiers) }
      refuseChanges(`campaign ${plan.uid}`, IDENTITY, this.plan, plan)
      const isNew = JSON.stringify(plan) !== JSON.stringify(this.plan)
      if (isNew) {
        await this.presence.controllers.replace(this.plan.tiers, plan.tiers)
        await writeRecord(join(this.directory, 'plan.json'), plan)
        this.#plan = plan
        this.#podByNode = podByNode(plan)
      }
      // Again of a known plan: a full disk may have kept it from being written.
      await this.#pauseOrResume(nowMs)
      return isNew
    })
    // The operator applies a plan whenever it is told of a change: telling it of none keeps the two from going in circles.
    if (isNew) this.changed()
  }

  followHub(rules: HubRules): void {
    this.#hubRules = rules
  }

  /** Has the nodes say what their data look like. */
  ask(survey: Survey): Survey {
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

  /** Opens a round, or a further attempt at the current one. */
  async open(attempt: AttemptRecord): Promise<void> {
    const { current } = this
    if (current?.number === attempt.round) await current.saveAttempt(attempt)
    else this.add(await Round.create(this.roundDirectory(attempt.round), attempt))
  }

  /** Takes note of a round that is on the disk. */
  add(round: Round): void {
    this.#rounds.set(round.number, round)
    for (const update of round.updates.values()) this.counted.add(round.number, update)
  }

  /** Removes rounds to which no update can come any more and which the status does not show. */
  async forgetOldRounds(): Promise<void> {
    const kept = Math.max(HISTORY, (this.lateRule?.maxStaleness ?? 0) + 1)
    const newest = this.current?.number ?? 0
    for (const round of [...this.#rounds.values()].filter(({ number }) => number <= newest - kept)) {
      this.#rounds.delete(round.number)
      this.counted.forget(round.number)
      await round.remove()
    }
  }

  /** How updates are encoded. There is none before the campaign's graphs are compiled. */
  get codec(): UpdateCodec {
    if (!this.#start) throw new Error(`campaign ${this.uid} has not started`)
    const { codec } = transferOf(this.#plan.training).upload
    this.#codec ??= new UpdateCodec(codec, this.#start, this.strategy.sections.length)
    return this.#codec
  }

  /** Which pod may speak for a node in this campaign. */
  podOf(node: string): string | undefined {
    return this.#podByNode.get(node)
  }

  /** The digests that must not be swept while this campaign exists. */
  referencedBlobs(): string[] {
    return referencedBlobs(this)
  }

  /** After the hub was away, nodes get a moment to reach it before a deadline counts. */
  deadlineOf(round: Round): number {
    const { openedMs, deadlineMs } = round.attempt
    if (!round.isCollecting() || this.startedMs <= openedMs) return deadlineMs
    return Math.max(deadlineMs, this.startedMs + RECONNECT_GRACE_MS)
  }

  /** The clock of a round stops while the plan has no round, and then goes on. */
  async #pauseOrResume(nowMs: number): Promise<void> {
    const round = this.current
    if (!round?.isCollecting()) return
    const { pausedMs, ...attempt } = round.attempt
    const wanted = this.plan.round !== undefined
    if (!wanted && pausedMs === undefined) await round.saveAttempt({ ...attempt, pausedMs: nowMs })
    if (wanted && pausedMs !== undefined) {
      await round.saveAttempt({ ...attempt, deadlineMs: attempt.deadlineMs + nowMs - pausedMs })
    }
  }
}

function podByNode({ participants }: CheckedCampaignPlan): ReadonlyMap<string, string> {
  return new Map(participants.map(({ node, pod }) => [node, pod]))
}
