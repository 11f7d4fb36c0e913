// Persists the progress of the latest campaign under each namespace and name, so that a restored FederatedRound with a
// new UID does not train again. Records outlive the campaign's data. Only the operator parses them.
import { hash } from 'node:crypto'
import { join } from 'node:path'
import * as z from 'zod'
import { formatVersion } from '#util/files/format-version.ts'
import { SerialQueue } from '#util/serial-queue.ts'
import type { CampaignIdentity } from '#federation/wire/generated/tributary.ts'
import { CompletionPlanSchema, type CheckedCompletionPlan } from '#federation/coordinator/plan/completion.ts'
import { listDirectory, readRecord, removeTree, writeRecord } from '#util/files/records.ts'

/** The oldest record is evicted beyond this limit. Deleting a campaign removes its record immediately. */
const MAX_RECORDS = 4096

const CompletionRecord = CompletionPlanSchema.extend({ formatVersion, recordedMs: z.number() })
type CompletionRecord = z.infer<typeof CompletionRecord>

interface Options {
  readonly now: () => number
  readonly onDropped: (record: Pick<CompletionRecord, 'namespace' | 'name'>) => void
  readonly maxRecords?: number
}

export class Completions {
  readonly #directory: string
  readonly #options: Options
  /** Keyed by file name, oldest first. */
  readonly #records = new Map<string, CompletionRecord>()
  readonly #writes = new SerialQueue()

  constructor(root: string, options: Options) {
    this.#directory = join(root, 'completions')
    this.#options = options
  }

  async load(): Promise<void> {
    const records: CompletionRecord[] = []
    for (const file of await listDirectory(this.#directory)) {
      const record = await readRecord(join(this.#directory, file), CompletionRecord)
      if (record) records.push(record)
    }
    for (const record of records.sort((a, b) => a.recordedMs - b.recordedMs))
      this.#records.set(toFileName(record), record)
  }

  /** Returns '' unless a record matches the namespace, name and spec digest. */
  find(identity: CampaignIdentity): string {
    const record = this.#records.get(toFileName(identity))
    return record?.specDigest === identity.specDigest ? record.completion : ''
  }

  /** Saves a record. It replaces any existing record with the same namespace and name. */
  async save(plan: CheckedCompletionPlan): Promise<void> {
    const { now, onDropped, maxRecords = MAX_RECORDS } = this.#options
    await this.#writes.run(async () => {
      const file = toFileName(plan)
      const record = { ...plan, recordedMs: now() }
      await writeRecord(join(this.#directory, file), record)
      this.#records.delete(file)
      this.#records.set(file, record)
      for (const oldest of this.#records.values()) {
        if (this.#records.size <= maxRecords) return
        await this.#remove(oldest)
        onDropped(oldest)
      }
    })
  }

  /** Call when a FederatedRound is deleted, so that a new one with the same name starts from round 1. */
  async forget(uid: string): Promise<void> {
    await this.#writes.run(async () => {
      for (const record of this.#records.values()) if (record.uid === uid) await this.#remove(record)
    })
  }

  async #remove(record: CompletionRecord): Promise<void> {
    await removeTree(join(this.#directory, toFileName(record)))
    this.#records.delete(toFileName(record))
  }
}

/** Hashed, because namespace and name together may be too long for a file name. */
function toFileName({ namespace, name }: Pick<CampaignIdentity, 'namespace' | 'name'>): string {
  return `${hash('sha256', `${namespace}/${name}`)}.json`
}
