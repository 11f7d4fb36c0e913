// Persists deliberate EdgeModel deletions, so that the hub can tell obsolete versions from lost versions.
import { join } from 'node:path'
import * as z from 'zod'
import { readRecord, writeRecord } from '#util/files/records.ts'

/** The oldest record is evicted first. A node that still has the evicted model keeps it for the grace period. */
const MAX_DELETIONS = 1_000
const MAX_DIGESTS = 50

const Deletion = z.object({
  /** The UID that the versions were signed for. */
  uid: z.string(),
  /** `<namespace>/<name>`; empty if the hub had no record of the model. */
  key: z.string(),
  /** Digests of the model's newest versions, for a node whose manifest has no UID or cannot be verified. */
  digests: z.array(z.string()),
})
type Deletion = z.infer<typeof Deletion>

const DeletionsRecord = z.object({ formatVersion: z.literal(1), deletions: z.array(Deletion) })

export class Deletions {
  readonly #path: string
  readonly #byUid = new Map<string, Deletion>()

  constructor(root: string) {
    this.#path = join(root, 'deleted-models.json')
  }

  async load(): Promise<void> {
    const record = await readRecord(this.#path, DeletionsRecord)
    for (const deletion of record?.deletions ?? []) this.#byUid.set(deletion.uid, deletion)
  }

  has(uid: string): boolean {
    return this.#byUid.has(uid)
  }

  /** An empty `digest` matches any version of a deleted model with this name. */
  hasVersion(key: string, digest: string): boolean {
    for (const deletion of this.#byUid.values()) {
      if (deletion.key === key && (digest === '' || deletion.digests.includes(digest))) return true
    }
    return false
  }

  /** Takes effect in memory even if the write fails. */
  async add({ uid, key, digests }: Deletion): Promise<void> {
    this.#byUid.set(uid, { uid, key, digests: digests.slice(-MAX_DIGESTS) })
    for (const oldest of [...this.#byUid.keys()].slice(0, -MAX_DELETIONS)) this.#byUid.delete(oldest)
    await this.save()
  }

  /** Call when an object with this UID exists again, for example after an etcd restore. */
  async remove(uid: string): Promise<void> {
    if (this.#byUid.delete(uid)) await this.save()
  }

  async save(): Promise<void> {
    await writeRecord(this.#path, { formatVersion: 1, deletions: [...this.#byUid.values()] })
  }
}
