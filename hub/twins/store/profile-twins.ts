// The twins of one DeviceProfile, and which collector may write those of each node.
import { setImmediate } from 'node:timers/promises'
import type { ReviewedIdentity } from '#federation/coordinator/server/identity.ts'
import type {
  CollectorProblem,
  DatasetReport,
  DatasetTwins,
  TwinBatch,
  TwinsState,
} from '#federation/wire/generated/tributary.ts'
import { NodeTwins, type Storage, TwinCounts, toLocalId } from './node-twins.ts'
import { type ValidPlan, hasSource, isPodOf } from './plan.ts'
import type { Roster } from './roster-files.ts'
import type { Twin } from './twin.ts'
import { readUpdate } from './update.ts'

/** A collector's stream. Its node and pod come from its token. */
export interface Writer extends Pick<ReviewedIdentity, 'podName'> {
  readonly node: string
  readonly datasets: readonly DatasetReport[]
  /** Asks the collector for all of its twins. */
  start(): void
  stop(): void
}

interface Session {
  readonly writer: Writer
  /** Local IDs of the twins that the writer has not sent yet. */
  readonly unconfirmed: Set<string>
  lastDrop?: { readonly source: string; readonly reason: DropReason; readonly atMs: number }
}

const DROP_MESSAGES = {
  invalid: 'the hub drops twins that are invalid: use the same release for collectors and hub',
  unknownDataset: 'the hub drops twins of a data set without report: restart the collector',
  nodeFull:
    'the node has more twins than the hub keeps for one node: report fewer data sets, or split the profile',
  hubFull: "the hub's memory for twins is full: report fewer data sets, or use models with fewer outputs",
}
type DropReason = keyof typeof DROP_MESSAGES

/** A drop stays a problem for this long. */
const DROP_PROBLEM_MS = 600_000
const MAX_LISTED = 50
const PRUNE_SLICE = 2_000

export class ProfileTwins {
  readonly counts = new TwinCounts()
  readonly dropped: Partial<Record<DropReason, number>> = {}
  #plan: ValidPlan
  #allowedNodes: ReadonlySet<string>
  readonly #storage: Storage
  readonly #now: () => number
  readonly #nodes = new Map<string, NodeTwins>()
  readonly #sessions = new Map<string, Session>()

  constructor(plan: ValidPlan, storage: Storage, now: () => number) {
    this.#plan = plan
    this.#allowedNodes = new Set(plan.nodes)
    this.#storage = storage
    this.#now = now
  }

  get plan(): ValidPlan {
    return this.#plan
  }

  get silentNodes(): number {
    return this.#allowedNodes.size - this.#sessions.size
  }

  /** Call `elect` for every node with a writer afterwards, and then `prune`. */
  replan(plan: ValidPlan): void {
    this.#plan = plan
    this.#allowedNodes = new Set(plan.nodes)
  }

  /** Removes the twins that the plan no longer permits, in slices, so that rounds go on meanwhile. */
  async prune(before: ValidPlan): Promise<void> {
    const hasLostSource = before.datasets.some((source) => !hasSource(this.#plan, source))
    let visited = 0
    for (const [node, twins] of this.#nodes) {
      const isGone = !this.#allowedNodes.has(node)
      if (!isGone && !hasLostSource) continue
      visited += twins.all.size
      twins.removeIf(({ dataset: name, model }) => isGone || !hasSource(this.#plan, { name, model }))
      if (isGone) this.#nodes.delete(node)
      if (visited < PRUNE_SLICE) continue
      visited = 0
      await setImmediate()
    }
  }

  /** Lets the newest permitted stream write: the hub notices a dead one only after its collector has reconnected. */
  elect(node: string, writers: readonly Writer[]): void {
    const writer = writers.findLast((each) => this.#permits(each))
    const before = this.#sessions.get(node)?.writer
    if (writer === before) return
    before?.stop()
    if (!writer) {
      this.#sessions.delete(node)
      this.#nodes.get(node)?.markStale(this.#now())
      return
    }
    this.#sessions.set(node, { writer, unconfirmed: new Set(this.#nodes.get(node)?.all.keys()) })
    writer.start()
  }

  write(node: string, { datasets, complete }: TwinBatch): void {
    const session = this.#sessions.get(node)
    if (!session) return
    const twins = this.#open(node)
    for (const group of datasets) this.#writeDataset(session, twins, group)
    if (!complete) return
    for (const id of session.unconfirmed) twins.remove(id)
    session.unconfirmed.clear()
  }

  /** Restored twins are stale and have no prediction until their collector sends them again. */
  restore(roster: Roster): void {
    const staleSinceMs = this.#now()
    for (const { node, dataset, devices } of roster) {
      const common = this.#describe(node, dataset)
      if (!common || !this.#allowedNodes.has(node)) continue
      const twins = this.#open(node)
      for (const device of devices) twins.set({ ...common, device, actuators: [], staleSinceMs })
    }
  }

  toRoster(): Roster {
    return [...this.#nodes].flatMap(([node, { all }]) =>
      [...Map.groupBy(all.values(), ({ dataset }) => dataset)].map(([dataset, twins]) => ({
        node,
        dataset,
        devices: twins.map(({ device }) => device),
      })),
    )
  }

  listProblems(node: string): CollectorProblem[] {
    const { writer, lastDrop } = this.#sessions.get(node) ?? {}
    const problems = (writer?.datasets ?? [])
      .filter(({ problemReason }) => problemReason !== '')
      .map((each) => ({ node, source: each.name, reason: each.problemReason, message: each.problemMessage }))
    if (!lastDrop || this.#now() - lastDrop.atMs >= DROP_PROBLEM_MS) return problems
    const { source, reason } = lastDrop
    return [...problems, { node, source, reason: 'TwinsDropped', message: DROP_MESSAGES[reason] }]
  }

  getState(): TwinsState {
    const { total, stale, predicted } = this.counts
    // Sorted, so that truncation keeps the same nodes every time.
    const nodes = [...this.#allowedNodes].sort()
    const problems = nodes.map((node) => this.listProblems(node)).filter(({ length }) => length > 0)
    return {
      planDigest: this.#plan.digest,
      total,
      stale,
      silentNodes: this.silentNodes,
      predicted: [...predicted.values()].reduce((sum, count) => sum + count, 0),
      silent: nodes.filter((node) => !this.#sessions.has(node)).slice(0, MAX_LISTED),
      dropped: { ...this.dropped },
      problems: problems.flat().slice(0, MAX_LISTED),
      troubled: problems.length,
      unpredicted: this.#plan.datasets.map(({ name }) => name).filter((name) => !predicted.has(name)),
    }
  }

  /** A collector with an outdated configuration is about to be replaced, so it need not write anything. */
  #permits(writer: Writer): boolean {
    const plan = this.#plan
    const isCurrent = writer.datasets.every((source) => hasSource(plan, source))
    return isCurrent && this.#allowedNodes.has(writer.node) && isPodOf(plan, writer)
  }

  #writeDataset(session: Session, twins: NodeTwins, { name, classes, updates, removed }: DatasetTwins): void {
    const nowMs = this.#now()
    const common = this.#describe(session.writer.node, name)
    const drop = (reason: DropReason): void => {
      this.dropped[reason] = (this.dropped[reason] ?? 0) + 1
      session.lastDrop = { source: common?.dataset ?? '', reason, atMs: nowMs }
    }
    for (const device of removed) twins.remove(toLocalId(name, device))
    for (const update of updates) {
      const state = readUpdate(update, classes, nowMs)
      if (!common || !state) {
        drop(common ? 'invalid' : 'unknownDataset')
        continue
      }
      const id = toLocalId(name, update.device)
      session.unconfirmed.delete(id)
      const before = twins.all.get(id)
      // A twin of the previous model may not have been pruned yet.
      const prediction = state.prediction ?? (before?.model === common.model ? before.prediction : undefined)
      const limit = twins.set({
        ...common,
        device: update.device,
        ...(prediction && { prediction }),
        actuators: state.actuators,
      })
      if (limit) drop(limit)
    }
  }

  #describe(node: string, name: string): Omit<Twin, 'device' | 'actuators'> | undefined {
    const { namespace, name: profile, datasets } = this.#plan
    const source = datasets.find((each) => each.name === name)
    return source && { namespace, profile, dataset: source.name, node, model: source.model }
  }

  #open(node: string): NodeTwins {
    return this.#nodes.getOrInsertComputed(node, () => new NodeTwins(this.#storage, this.counts))
  }
}
