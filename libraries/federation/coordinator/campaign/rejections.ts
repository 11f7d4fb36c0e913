// The updates of each node that were rejected for a fault of that node. A count outlives its rounds and the node's pod.
// An update counts once, however often it is sent or forwarded. Each node has one file, written before it is visible.
import { join } from 'node:path'
import * as z from 'zod'
import type { NodeRejections } from '#federation/wire/generated/tributary.ts'
import { computeDigest } from '#util/digest.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { listDirectory, readRecord, writeRecord } from '#util/files/records.ts'

/** A node is expected to send one update per round. This bounds the writes that a hostile one can cause. */
const MAX_PER_ROUND = 10

const Rejection = z.object({ round: z.int(), digest: z.string(), reason: z.string(), message: z.string() })
export type Rejection = z.infer<typeof Rejection>

const RejectionsRecord = z.object({
  formatVersion,
  node: z.string(),
  count: z.int(),
  /** Oldest first: those of the rounds that still existed at the last rejection, to recognize repeats. */
  recent: z.array(Rejection).min(1),
})
type RejectionsRecord = z.infer<typeof RejectionsRecord>

interface Owner {
  readonly directory: string
  readonly rounds: ReadonlyMap<number, unknown>
}

export class Rejections {
  readonly #owner: Owner
  readonly #records = new Map<string, RejectionsRecord>()
  readonly #summaries = new Map<string, NodeRejections>()

  constructor(owner: Owner) {
    this.#owner = owner
  }

  /** By node. An entry keeps its identity until it changes. */
  get byNode(): ReadonlyMap<string, NodeRejections> {
    return this.#summaries
  }

  async load(): Promise<void> {
    const names = await listDirectory(this.#directory)
    for (const name of names.filter((file) => file.endsWith('.json'))) {
      const record = await readRecord(join(this.#directory, name), RejectionsRecord)
      if (record) this.#index(record)
    }
  }

  /** Returns whether the rejection is new. The caller must hold the node's lock. */
  async add(node: string, rejection: Rejection): Promise<boolean> {
    const { rounds } = this.#owner
    const { count = 0, recent = [] } = this.#records.get(node) ?? {}
    const sameRound = recent.filter(({ round }) => round === rejection.round)
    const isKnown = sameRound.some(({ digest }) => digest === rejection.digest)
    if (isKnown || sameRound.length >= MAX_PER_ROUND || !rounds.has(rejection.round)) return false
    const kept = recent.filter(({ round }) => rounds.has(round))
    const record = { formatVersion: 1, node, count: count + 1, recent: [...kept, rejection] }
    // A node's name may be too long for a file name.
    const name = computeDigest(Buffer.from(node)).replace('sha256:', '')
    await writeRecord(join(this.#directory, `${name}.json`), record)
    this.#index(record)
    return true
  }

  /** What an edge controller forwards to the hub. */
  listRecent(): (Rejection & { readonly node: string })[] {
    return [...this.#records.values()].flatMap(({ node, recent }) =>
      recent
        .filter(({ round }) => this.#owner.rounds.has(round))
        .map((rejection) => ({ node, ...rejection })),
    )
  }

  get #directory(): string {
    return join(this.#owner.directory, 'rejections')
  }

  #index(record: RejectionsRecord): void {
    const { node, count, recent } = record
    const { round, reason, message } = recent.at(-1) as Rejection
    this.#records.set(node, record)
    this.#summaries.set(node, { node, count, round, reason, message })
  }
}
