// history.json in a model's directory: whose versions these are, how far they go, and which the hub has lost.
import { join } from 'node:path'
import { z } from 'zod'
import { readRecord, writeRecord } from '#federation/coordinator/store/files.ts'

const HistoryRecord = z.object({
  formatVersion: z.literal(1),
  /** The UID that versions are signed for; it stays the same when a restored object adopts them. Empty: undecided. */
  uid: z.string(),
  /** Grows whenever `fingerprint` changes. A higher one in the EdgeModel's status proves that this volume is outdated. */
  revision: z.int(),
  fingerprint: z.string(),
  /** The highest version that was ever published, even if it is lost. */
  highest: z.int(),
  /** Versions in the EdgeModel's status that the hub does not have. */
  lost: z.array(z.object({ version: z.int(), digest: z.string(), createdMs: z.number() })),
  /** The lost version that the fleet serves. The model is frozen until it is back. */
  awaited: z.int().optional(),
  /** Rejections of an adopted record that no status confirms. The version may have been retried since. */
  doubtfulRejections: z.array(z.int()).optional(),
  /** Versions that nodes uploaded, the newest 20. */
  recovered: z.array(z.int()).optional(),
  /** The admitted source file, with its data description. */
  source: z.object({ digest: z.string(), size: z.number() }).optional(),
  /** Nodes had trained versions of an earlier EdgeModel with this UID, and no person has decided about them. */
  disputedUid: z.string().optional(),
  /** When the operator found that the EdgeModel no longer exists. */
  orphanedAtMs: z.number().optional(),
  /** The grace period of the orphan is over. */
  isRetired: z.boolean().optional(),
})
export type HistoryRecord = z.infer<typeof HistoryRecord>

const NEW: HistoryRecord = { formatVersion: 1, uid: '', revision: 0, fingerprint: '', highest: 0, lost: [] }

/** Changes take effect at once and are persisted by `save`, so that a full disk does not stop a recovery halfway. */
export class HistoryFile {
  readonly #path: string
  #record = NEW
  #saved = JSON.stringify(NEW)

  constructor(modelDirectory: string) {
    this.#path = join(modelDirectory, 'history.json')
  }

  /** Releases up to 0.2.0 wrote no such file. */
  async load(): Promise<void> {
    this.#record = (await readRecord(this.#path, HistoryRecord)) ?? NEW
    this.#saved = JSON.stringify(this.#record)
  }

  get record(): Readonly<HistoryRecord> {
    return this.#record
  }

  update(changes: Partial<HistoryRecord>): void {
    this.#record = { ...this.#record, ...changes }
  }

  async save(): Promise<void> {
    const text = JSON.stringify(this.#record)
    if (text === this.#saved) return
    await writeRecord(this.#path, this.#record)
    this.#saved = text
  }
}
