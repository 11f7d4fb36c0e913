// Persists the vectors that stateful strategies keep on a node between rounds. The vectors are replaced atomically, and
// only when an update is accepted. After a crash, training therefore starts from the same state.
import { join } from 'node:path'

import * as z from 'zod'

import { SerialQueue } from '#util/serial-queue.ts'
import { computeFileDigest } from '#util/digest.ts'
import { mkdir, readdir, rm } from '#util/files/calls.ts'
import { writeDurably } from '#util/files/durable.ts'
import { tryReadRecord } from '#util/files/records.ts'

const RECORD = 'state.json'

/** A vector that has been written durably to the state directory. */
export const StateVector = z.strictObject({
  name: z.string().min(1).max(64),
  file: z.string().regex(/^[0-9a-zA-Z.-]+$/),
  digest: z.string(),
})
export type StateVector = z.infer<typeof StateVector>

const StateRecord = z.strictObject({
  campaign: z.string(),
  /** Digest of the accepted update that the vectors belong to. */
  update: z.string(),
  /** The round in which that update was trained. */
  round: z.int().min(0).default(0),
  vectors: z.array(StateVector).max(16),
})
type StateRecord = z.infer<typeof StateRecord>

export class ClientState {
  readonly folder: string
  readonly #campaign: string
  /** Serializes changes, because responses for several rounds may arrive concurrently. */
  readonly #changes = new SerialQueue()

  constructor(folder: string, campaign: string) {
    this.folder = folder
    this.#campaign = campaign
  }

  async open(): Promise<void> {
    await mkdir(this.folder)
  }

  /** Maps vector names to paths. Empty until an update has been accepted, and empty if any vector is corrupt. */
  async vectors(): Promise<Record<string, string>> {
    const record = await this.#read()
    const paths: Record<string, string> = {}
    for (const { name, file, digest } of record?.vectors ?? []) {
      const path = join(this.folder, file)
      if ((await computeFileDigest(path).catch(() => undefined)) !== digest) return {}
      paths[name] = path
    }
    return paths
  }

  /** The round counts too: updates of different rounds can have the same bytes, for example if nothing changes. */
  async isCommitted(update: string, round: number): Promise<boolean> {
    const record = await this.#read()
    return record?.update === update && record.round === round
  }

  /** Idempotent. Does nothing if the state is already at a later round, or if the vectors have been deleted. */
  async commit(update: string, round: number, vectors: readonly StateVector[]): Promise<void> {
    await this.#changes.run(async () => this.#commit(update, round, vectors))
  }

  async #commit(update: string, round: number, vectors: readonly StateVector[]): Promise<void> {
    const before = await this.#read()
    if (before && (before.round > round || (before.round === round && before.update === update))) return
    const present = new Set(await readdir(this.folder))
    if (!vectors.every(({ file }) => present.has(file))) return
    const record: StateRecord = { campaign: this.#campaign, update, round, vectors: [...vectors] }
    await writeDurably(join(this.folder, RECORD), JSON.stringify(record))
    const kept = new Set(vectors.map(({ file }) => file))
    for (const { file } of before?.vectors ?? []) {
      if (!kept.has(file)) await rm(join(this.folder, file), { force: true })
    }
  }

  /** Frees the disk space of updates that were never accepted. Call only when no update is in flight. */
  async dropPending(): Promise<void> {
    await this.#changes.run(async () => this.#removeAllExcept((await this.#read())?.vectors ?? []))
  }

  async #removeAllExcept(vectors: readonly StateVector[]): Promise<void> {
    const kept = new Set([RECORD, ...vectors.map(({ file }) => file)])
    for (const name of await readdir(this.folder)) {
      if (!kept.has(name)) await rm(join(this.folder, name), { force: true })
    }
  }

  async #read(): Promise<StateRecord | undefined> {
    const record = await tryReadRecord(join(this.folder, RECORD), StateRecord)
    return record?.campaign === this.#campaign ? record : undefined
  }
}
