// All twins of the hub. The operator's plans decide which may exist, and the collectors' streams fill them.
import type { Logger } from 'pino'
import { type TwinBatch, TwinsState } from '#federation/wire/generated/tributary.ts'
import type { WallClock } from '#util/clock.ts'
import type { ProfileKey } from '../../fleet/collectors.ts'
import { STORE_LIMITS, type Storage, type StoreLimits } from './node-twins.ts'
import type { ValidPlan } from './plan.ts'
import { ProfileTwins, type Writer } from './profile-twins.ts'
import { RosterFiles } from './roster-files.ts'
import { TwinStore } from './store.ts'

export interface TwinsOptions {
  readonly directory: string
  readonly clock: WallClock
  readonly logger: Logger
  /** Called when a profile's state has changed enough to notify the operator. */
  readonly onChange: (plan: ValidPlan) => void
  readonly limits?: StoreLimits
}

/** The intake's share of the hub: a twin takes some microseconds, and a batch as much as BATCH_COST twins. */
const TWINS_PER_SECOND = 20_000
const BATCH_COST = 20
const BURST_MS = 100

export class Twins {
  readonly store = new TwinStore((namespace) =>
    [...this.#profiles.values()]
      .filter(({ plan }) => plan.namespace === namespace)
      .map(({ plan, silentNodes }) => ({ name: plan.name, silentNodes })),
  )
  readonly #options: TwinsOptions
  readonly #storage: Storage
  readonly #files: RosterFiles
  /** By UID. */
  readonly #profiles = new Map<string, ProfileTwins>()
  /** By namespace and UID, then by node, oldest first. Includes streams that no plan permits yet. */
  readonly #writers = new Map<string, Map<string, Writer[]>>()
  #busyUntilMs = 0
  #applying: Promise<unknown> = Promise.resolve()

  constructor(options: TwinsOptions) {
    this.#options = options
    this.#storage = { store: this.store, limits: options.limits ?? STORE_LIMITS, bytes: 0 }
    this.#files = new RosterFiles(options.directory, options.logger, (uid) => {
      const profile = this.#profiles.get(uid)
      return profile && { plan: profile.plan, roster: profile.toRoster() }
    })
  }

  /** Estimated memory. */
  get bytes(): number {
    return this.#storage.bytes
  }

  get profiles(): readonly ProfileTwins[] {
    return [...this.#profiles.values()]
  }

  async load(): Promise<void> {
    for (const { plan, roster } of await this.#files.load()) (await this.#create(plan)).restore(roster)
  }

  async stop(): Promise<void> {
    await this.#applying
    await this.#files.stop()
  }

  /** A plan without data sets removes the profile. Plans take effect one after the other. */
  apply(plan: ValidPlan): Promise<void> {
    const applied = this.#applying.then(() => this.#apply(plan))
    this.#applying = applied.catch(() => undefined)
    return applied
  }

  getState(key: ProfileKey): TwinsState {
    return this.#find(key)?.getState() ?? TwinsState.create()
  }

  connect(key: ProfileKey, writer: Writer): void {
    const nodes = this.#writers.getOrInsertComputed(toKey(key), () => new Map<string, Writer[]>())
    nodes.set(writer.node, [...(nodes.get(writer.node) ?? []), writer])
    this.#elect(key, writer.node)
  }

  disconnect(key: ProfileKey, writer: Writer): void {
    const nodes = this.#writers.get(toKey(key))
    const others = nodes?.get(writer.node)?.filter((each) => each !== writer) ?? []
    if (others.length > 0) nodes?.set(writer.node, others)
    else nodes?.delete(writer.node)
    if (nodes?.size === 0) this.#writers.delete(toKey(key))
    this.#elect(key, writer.node)
  }

  /** Returns how long the writer's next credit must wait, so that all collectors together cannot starve a round. */
  write(key: ProfileKey, node: string, batch: TwinBatch, count: number): number {
    const profile = this.#find(key)
    if (profile) {
      const before = getChangeKey(profile, node)
      const { rosterVersion } = profile.counts
      profile.write(node, batch)
      if (profile.counts.rosterVersion !== rosterVersion) this.#files.saveSoon(key.uid)
      if (getChangeKey(profile, node) !== before) this.#options.onChange(profile.plan)
    }
    const nowMs = performance.now()
    this.#busyUntilMs = Math.max(this.#busyUntilMs, nowMs) + (1000 * (count + BATCH_COST)) / TWINS_PER_SECOND
    return Math.max(0, this.#busyUntilMs - nowMs - BURST_MS)
  }

  /** Returns a text that changes with the node's problems. */
  describeProblems(key: ProfileKey, node: string): string {
    return JSON.stringify(this.#find(key)?.listProblems(node) ?? [])
  }

  #find({ namespace, uid }: ProfileKey): ProfileTwins | undefined {
    const profile = this.#profiles.get(uid)
    return profile?.plan.namespace === namespace ? profile : undefined
  }

  #elect(key: ProfileKey, node: string): void {
    const profile = this.#find(key)
    if (!profile) return
    profile.elect(node, this.#writers.get(toKey(key))?.get(node) ?? [])
    this.store.wakeReaders(key.namespace)
    this.#options.onChange(profile.plan)
  }

  async #apply(plan: ValidPlan): Promise<void> {
    const known = this.#profiles.get(plan.uid)
    const isGone = plan.datasets.length === 0
    // The operator answers the change of a deleted profile with an empty plan, so this one must cause no change.
    if (isGone && !known) return
    const profile = known ?? (await this.#create(plan))
    await (isGone ? this.#remove(profile) : this.#replan(profile, plan))
    // Nodes may join by the thousand, so only the first and the last plan are written at once.
    if (isGone || !known) await this.#files.flush()
  }

  async #create(plan: ValidPlan): Promise<ProfileTwins> {
    // Twins are found by the profile's name, so a profile replaces a deleted one with that name.
    for (const other of this.#profiles.values())
      if (other.plan.namespace === plan.namespace && other.plan.name === plan.name) await this.#remove(other)
    const profile = new ProfileTwins(plan, this.#storage, () => this.#options.clock.now())
    this.#profiles.set(plan.uid, profile)
    return profile
  }

  async #remove(profile: ProfileTwins): Promise<void> {
    await this.#replan(profile, { ...profile.plan, datasets: [], nodes: [] })
    this.#profiles.delete(profile.plan.uid)
  }

  async #replan(profile: ProfileTwins, plan: ValidPlan): Promise<void> {
    const before = profile.plan
    profile.replan(plan)
    for (const [node, writers] of this.#writers.get(toKey(plan)) ?? []) profile.elect(node, writers)
    await profile.prune(before)
    this.#files.saveSoon(plan.uid)
    this.store.wakeReaders(plan.namespace)
    this.#options.onChange(plan)
  }
}

const toKey = ({ namespace, uid }: ProfileKey): string => `${namespace}/${uid}`

/** Unchanged by a new prediction for a twin that had one, and by a drop count until it doubles. */
function getChangeKey(profile: ProfileTwins, node: string): string {
  const { total, stale, predicted } = profile.counts
  const drops = Object.values(profile.dropped).map((count) => Math.floor(Math.log2(count)))
  return JSON.stringify([total, stale, [...predicted.values()], drops, profile.listProblems(node).length])
}
