// State of one round. Every change is persisted before it is applied. Callers must hold the campaign's lock.
import { rmSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { memoize } from '#util/memoize.ts'
import { listDirectory, readRecord, removeTree, writeRecord } from '#util/files/records.ts'
import { RoundGroups } from '../store/groups.ts'
import { loadAll } from '../store/node-records.ts'
import {
  AttemptRecord,
  CommitRecord,
  ConflictRecord,
  DroppedRecord,
  FailureRecord,
  SumRecord,
  ResultRecord,
  ShortRecord,
  UpdateRecord,
} from '../store/records.ts'
import { ClosedRecord, EvaluationRecord } from '../store/results.ts'
import type { SpareFiles } from '../store/spare-files.ts'
import { StatisticsFiles } from '../store/statistics-files.ts'
import { sumKey, toMemberUpdates } from './sum-members.ts'
import { dropUpdateFiles, listUnaccepted, uploadDirectory } from './update-files.ts'
import { ScoreFiles } from '../store/scores.ts'

interface Spool {
  readonly directory: string
  readonly accepted: () => { readonly digest: string } | undefined
}

interface SingletonRecords {
  short: ShortRecord
  commit: CommitRecord
  result: ResultRecord
  closed: ClosedRecord
}

export class Round {
  readonly number: number
  readonly directory: string
  attempt: AttemptRecord
  #chosen: ReadonlySet<string>
  #askedBefore: ReadonlySet<string>
  short: ShortRecord | undefined
  commit: CommitRecord | undefined
  result: ResultRecord | undefined
  closed: ClosedRecord | undefined
  /** The accepted updates, keyed by node. The members of zone sums are included. */
  readonly updates = new Map<string, UpdateRecord>()
  /** Accepted zone sums, by `sumKey`. */
  readonly sums = new Map<string, SumRecord>()
  /** Nodes whose update to this round arrived too late to be merged. */
  readonly dropped = new Map<string, DroppedRecord>()
  /** Nodes that sent a second, different update after their first update was accepted. */
  readonly conflicts = new Map<string, ConflictRecord>()
  readonly failures = new Map<string, FailureRecord>()
  readonly evaluations = new Map<string, EvaluationRecord>()
  readonly statistics: StatisticsFiles
  /** From the nodes that only evaluate, which are not among `result.evaluators`. */
  readonly scores: ScoreFiles
  /** Empty without secure aggregation. */
  readonly groups: RoundGroups

  private constructor(directory: string, attempt: AttemptRecord) {
    this.number = attempt.round
    this.directory = directory
    this.statistics = new StatisticsFiles(directory)
    this.scores = new ScoreFiles(directory)
    this.groups = new RoundGroups(directory)
    this.attempt = attempt
    this.#chosen = new Set(attempt.participants)
    this.#askedBefore = new Set(attempt.askedBefore)
  }

  static async create(directory: string, attempt: AttemptRecord): Promise<Round> {
    await writeRecord(join(directory, 'plan.json'), attempt)
    return new Round(directory, attempt)
  }

  /** Loads a round after a restart. Returns undefined if the process crashed before writing its plan. */
  static async load(directory: string): Promise<Round | undefined> {
    const attempt = await readRecord(join(directory, 'plan.json'), AttemptRecord)
    if (!attempt) return undefined
    const round = new Round(directory, attempt)
    round.short = await readRecord(join(directory, 'short.json'), ShortRecord)
    round.commit = await readRecord(join(directory, 'commit.json'), CommitRecord)
    round.result = await readRecord(join(directory, 'result.json'), ResultRecord)
    round.closed = await readRecord(join(directory, 'closed.json'), ClosedRecord)
    for (const name of await listDirectory(join(directory, 'updates'))) {
      const record = await readRecord(join(directory, 'updates', name, 'update.json'), UpdateRecord)
      if (record) round.updates.set(record.participant, record)
    }
    for (const path of await round.#offerDirectories()) {
      const record = await readRecord(join(path, 'intermediate.json'), SumRecord)
      if (record) round.#indexSum(record)
    }
    await loadAll(join(directory, 'dropped'), DroppedRecord, round.dropped)
    await loadAll(join(directory, 'conflicts'), ConflictRecord, round.conflicts)
    await loadAll(join(directory, 'failures'), FailureRecord, round.failures)
    await loadAll(join(directory, 'evaluations'), EvaluationRecord, round.evaluations)
    await round.scores.load()
    await round.groups.load()
    return round
  }

  /** A new attempt reopens the round. Only an edge controller reopens a committed round, at the hub's request. */
  async saveAttempt(next: AttemptRecord): Promise<void> {
    const isNewAttempt = next.attempt > this.attempt.attempt
    const handedOn = this.commit ? [...this.updates.keys()].sort() : this.attempt.handedOn
    if (this.commit && isNewAttempt) {
      await rm(join(this.directory, 'commit.json'), { force: true })
      this.commit = undefined
    }
    const attempt = isNewAttempt ? { ...withAskedBefore(next, this.attempt), handedOn } : next
    await writeRecord(join(this.directory, 'plan.json'), attempt)
    this.attempt = attempt
    this.#chosen = new Set(attempt.participants)
    this.#askedBefore = new Set(attempt.askedBefore)
  }

  /** Whether the participant is in the current attempt. */
  isChosen(participant: string): boolean {
    return this.#chosen.has(participant)
  }

  /** Whether any attempt so far selected the participant. All attempts start from the same parameters. */
  wasAsked(participant: string): boolean {
    return this.isChosen(participant) || this.#askedBefore.has(participant)
  }

  isCutOff(participant: string): boolean {
    return includes(this.commit?.cutOff, participant) || includes(this.result?.cutOff, participant)
  }

  async save<K extends keyof SingletonRecords>(name: K, record: SingletonRecords[K]): Promise<void> {
    await writeRecord(join(this.directory, `${name}.json`), record)
    Object.assign(this, { [name]: record })
  }

  async addUpdate(record: UpdateRecord): Promise<void> {
    await writeRecord(join(this.uploadDirectory(record.participant), 'update.json'), record)
    this.updates.set(record.participant, record)
  }

  /** A single write accepts the updates of all members atomically. */
  async addSum(record: SumRecord): Promise<void> {
    const directory = this.offerDirectory(sumKey(record.tier, record.offer))
    await writeRecord(join(directory, 'intermediate.json'), record)
    this.#indexSum(record)
  }

  #indexSum(record: SumRecord): void {
    this.sums.set(sumKey(record.tier, record.offer), record)
    for (const update of toMemberUpdates(record)) this.updates.set(update.participant, update)
  }

  async addDropped(record: DroppedRecord): Promise<void> {
    await writeRecord(join(this.directory, 'dropped', `${record.participant}.json`), record)
    this.dropped.set(record.participant, record)
  }

  async addConflict(record: ConflictRecord): Promise<void> {
    await writeRecord(join(this.directory, 'conflicts', `${record.participant}.json`), record)
    this.conflicts.set(record.participant, record)
  }

  async addFailure(record: FailureRecord): Promise<void> {
    await writeRecord(join(this.directory, 'failures', `${record.participant}.json`), record)
    this.failures.set(record.participant, record)
  }

  async addEvaluation(record: EvaluationRecord): Promise<void> {
    await writeRecord(join(this.directory, 'evaluations', `${record.participant}.json`), record)
    this.evaluations.set(record.participant, record)
  }

  uploadDirectory(participant: string): string {
    return uploadDirectory(this.directory, participant)
  }

  /** The directory that stores a zone's uploaded sum and its offer (the list of the sum's members). */
  offerDirectory(key: string): string {
    return join(this.directory, 'tiers', key)
  }

  /** Deletes all update files, including partial uploads. Keeps the records of accepted updates. */
  async dropUpdateBytes(spares: SpareFiles): Promise<void> {
    for (const { directory, accepted } of await this.#spools()) {
      await dropUpdateFiles(directory, accepted()?.digest, spares)
    }
  }

  /** Deletes partial uploads that are idle. */
  async dropPartials(isIdle: (directory: string) => boolean): Promise<void> {
    for (const { directory, accepted } of await this.#spools()) {
      const names = await listDirectory(directory)
      // Do not await after this check: a request could then write to or accept a file that is being deleted.
      if (!isIdle(directory)) continue
      for (const path of listUnaccepted(directory, names, accepted()?.digest)) rmSync(path, { force: true })
    }
  }

  /** Lists the upload directories, each with its accepted update. */
  async #spools(): Promise<Spool[]> {
    const nodes = await listDirectory(join(this.directory, 'updates'))
    const offers = await this.#offerDirectories()
    const toKey = (directory: string): string => relative(join(this.directory, 'tiers'), directory)
    return [
      ...nodes.map((node) => ({
        directory: this.uploadDirectory(node),
        accepted: () => this.updates.get(node),
      })),
      ...offers.map((directory) => ({
        directory,
        accepted: () => this.sums.get(toKey(directory)),
      })),
    ]
  }

  async #offerDirectories(): Promise<string[]> {
    const tiers = join(this.directory, 'tiers')
    const found = await Promise.all(
      (await listDirectory(tiers)).map(async (zone) =>
        (await listDirectory(join(tiers, zone))).map((offer) => join(tiers, zone, offer)),
      ),
    )
    return found.flat()
  }

  async remove(): Promise<void> {
    await removeTree(this.directory)
  }

  /** The participant's failure, if any. A new attempt, an update or a task's response clears a training failure. */
  getFailure(participant: string): FailureRecord | undefined {
    const failure = this.failures.get(participant)
    if (failure?.during !== 'training') return failure
    const hasDelivered = this.updates.has(participant) || this.#hasResponded(participant)
    return failure.attempt === this.attempt.attempt && !hasDelivered ? failure : undefined
  }

  /** Only a task's round has evaluations without having evaluators. */
  #hasResponded(participant: string): boolean {
    return this.evaluations.has(participant) && !this.result?.evaluators.length
  }

  /** A node that failed in both training and evaluation has two entries, in that order. */
  listFailures(): FailureRecord[] {
    return [...this.failures.values()].flatMap(({ evaluation, ...failure }) =>
      evaluation ? [failure, { ...failure, ...evaluation, during: 'evaluation' as const }] : [failure],
    )
  }

  failedInTraining(): Set<string> {
    const failed = [...this.failures.keys()].filter((name) => this.getFailure(name)?.during === 'training')
    return new Set(failed)
  }

  /** Evaluators that have not reported yet. */
  missingEvaluations(): string[] {
    return (this.result?.evaluators ?? []).filter((name) => !this.#hasAnswered(name))
  }

  awaitsEvaluation(participant: string): boolean {
    return includes(this.result?.evaluators, participant) && !this.#hasAnswered(participant)
  }

  /** Whether the round still waits for the participant's update or evaluation. */
  awaits(participant: string): boolean {
    if (this.closed) return false
    if (!this.isCollecting()) return this.awaitsEvaluation(participant)
    const hasAnswered = this.updates.has(participant) || this.evaluations.has(participant)
    return this.isChosen(participant) && !hasAnswered && !this.getFailure(participant)
  }

  #hasAnswered(participant: string): boolean {
    const failure = this.failures.get(participant)
    return this.evaluations.has(participant) || failure?.during === 'evaluation' || !!failure?.evaluation
  }

  isShort(): boolean {
    return this.short?.attempt === this.attempt.attempt
  }

  isCollecting(): boolean {
    return !this.commit && !this.isShort()
  }
}

const toSet = memoize((nodes: readonly string[]) => new Set(nodes))

/** The lists of a record are queried for every node on every change. */
const includes = (nodes: readonly string[] | undefined, node: string) => !!nodes && toSet(nodes).has(node)

function withAskedBefore(next: AttemptRecord, before: AttemptRecord): AttemptRecord {
  const asked = new Set([...(before.askedBefore ?? []), ...before.participants])
  for (const participant of next.participants) asked.delete(participant)
  return asked.size === 0 ? next : { ...next, askedBefore: [...asked].sort() }
}
