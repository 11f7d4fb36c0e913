// rollout.json: the progress, the notified nodes and the rolled-back nodes. Written before any node is notified.
import { join } from 'node:path'
import * as z from 'zod'
import { readRecord, removeTree, writeRecord } from '#util/files/records.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { Baselines } from './gates/baselines.ts'
import { Progress } from './planner/progress.ts'

const RollbackRecord = z.object({ version: z.int(), nodes: z.array(z.string()) })
export type RollbackRecord = z.infer<typeof RollbackRecord>

export const RolloutRecord = z.object({
  formatVersion,
  progress: Progress,
  /** Nodes that were sent the candidate. */
  told: z.array(z.string()).optional(),
  /** The rollback target, and the nodes that were rolled back to it. These nodes need the re-signed manifest. */
  back: RollbackRecord.optional(),
  /** Only set while the candidate is being retried. */
  baselines: Baselines.optional(),
})
export type RolloutRecord = z.infer<typeof RolloutRecord>

interface Storage {
  readonly write: (record: RolloutRecord) => Promise<void>
  readonly remove: () => Promise<void>
}

export class RolloutFile {
  readonly #storage: Storage
  #record: RolloutRecord | undefined
  #rolledBackNodes: ReadonlySet<string>

  constructor(storage: Storage, record: RolloutRecord | undefined) {
    this.#storage = storage
    this.#record = record
    this.#rolledBackNodes = new Set(record?.back?.nodes)
  }

  static async open(modelDirectory: string): Promise<RolloutFile> {
    const path = join(modelDirectory, 'rollout.json')
    const storage: Storage = { write: (record) => writeRecord(path, record), remove: () => removeTree(path) }
    return new RolloutFile(storage, await readRecord(path, RolloutRecord))
  }

  get progress(): Progress | undefined {
    return this.#record?.progress
  }

  get told(): readonly string[] {
    return this.#record?.told ?? []
  }

  get baselines(): Baselines {
    return this.#record?.baselines ?? []
  }

  get back(): RollbackRecord | undefined {
    return this.#record?.back
  }

  /** This method runs for every message to an agent, so it looks the node up in a Set. */
  wasRolledBack(node: string, version: number): boolean {
    return this.#record?.back?.version === version && this.#rolledBackNodes.has(node)
  }

  async write(record: RolloutRecord): Promise<void> {
    if (JSON.stringify(record) === JSON.stringify(this.#record)) return
    await this.#storage.write(record)
    this.#record = record
    this.#rolledBackNodes = new Set(record.back?.nodes)
  }

  async remove(): Promise<void> {
    if (!this.#record) return
    await this.#storage.remove()
    this.#record = undefined
    this.#rolledBackNodes = new Set()
  }
}
