// Quarantines a new version that crashes the server three times before it completes ten inferences. The previous
// version then serves, even without the hub. Only crashes during a normal-sized inference count here. The crash journal
// covers crashes during loading.
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import * as z from 'zod'

import { writeRecord } from '#util/files/records.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { readBootId } from '#util/process/crash-journal.ts'

import { readOptionalRecord } from '../store/optional-record.ts'
import type { ModelStore } from '../store/store.ts'
import type { InferenceObserver } from '../runtime/model-thread.ts'
import { ModelRejectedError } from '../store/rejections.ts'
import type { ModelName } from '../store/verify.ts'

const MAX_CRASHES = 3
const INFERENCES_WATCHED = 10

const CrashRecord = z.object({
  formatVersion,
  /** Digest of the model file. */
  digest: z.string(),
  /** Fingerprint of the pod, memory limit and software version. The record is reset if the fingerprint changes. */
  circumstances: z.string(),
  deaths: z.int().min(0),
  /** Number of inferences that completed without a crash. */
  survived: z.int().min(0).default(0),
  /** True while an inference is running. */
  isAnswering: z.boolean(),
  /** The machine's boot ID, so that a power loss is not blamed on the version. */
  boot: z.string(),
})
type CrashRecord = z.infer<typeof CrashRecord>

export interface CrashLoopGuardOptions {
  readonly store: Pick<ModelStore, 'folder' | 'log'>
  readonly circumstances: string
  readonly file?: string
  /** Describes when the crashes happened, for the error message. */
  readonly period?: string
}

export class CrashLoopGuard {
  readonly #options: CrashLoopGuardOptions
  /** Keyed by record file path. */
  readonly #watched = new Map<string, CrashRecord>()

  constructor(options: CrashLoopGuardOptions) {
    this.#options = options
  }

  /** Call before loading a version. Rejects if the version is quarantined. */
  async assertAllowed(model: ModelName, digest: string): Promise<void> {
    const record = await this.#read(model)
    // If this process already watches the version, an unfinished inference is still running and is not a crash.
    if (record?.digest !== digest || this.#watched.get(this.#file(model))?.digest === digest) return
    const hasCrashed = record.isAnswering && record.boot === (await readBootId())
    const deaths = record.deaths + Number(hasCrashed)
    if (record.isAnswering) await this.#persist(model, { ...record, deaths, isAnswering: false })
    if (deaths < MAX_CRASHES) return
    const { period = 'during its first inferences' } = this.#options
    const times = `the version crashed the server ${deaths} times ${period}`
    throw new ModelRejectedError('ModelSetAside', `${times}; this pod will not retry it`)
  }

  /** Returns the observer for the version's thread. `isNew` is true if the version has just replaced another. */
  async begin(model: ModelName, digest: string, { isNew }: { isNew: boolean }): Promise<InferenceObserver> {
    const { circumstances } = this.#options
    const file = this.#file(model)
    this.#watched.delete(file)
    const before = await this.#read(model)
    const known =
      isNew && before?.digest !== digest ? { digest, circumstances, deaths: 0, survived: 0 } : before
    if (known?.digest !== digest) return () => undefined
    const record = { ...known, isAnswering: false, boot: await readBootId() }
    await this.#persist(model, record)
    this.#watched.set(file, record)
    return () => this.#recordInference(file, record)
  }

  end(model: ModelName): void {
    if (this.#watched.delete(this.#file(model))) writeRecordSync(this.#file(model), undefined)
  }

  /** Resets the version's crash count, which also lifts a quarantine. */
  async forget(model: ModelName, digest: string): Promise<void> {
    const file = this.#file(model)
    const watched = this.#watched.get(file)
    if (watched?.digest === digest) writeRecordSync(file, Object.assign(watched, { deaths: 0 }))
    else if ((await this.#read(model))?.digest === digest) writeRecordSync(file, undefined)
  }

  /** Call before a graceful shutdown, which must not count as a crash. */
  close(): void {
    for (const [file, record] of this.#watched)
      if (record.isAnswering) writeRecordSync(file, { ...record, isAnswering: false })
    this.#watched.clear()
  }

  #recordInference(file: string, record: CrashRecord): ReturnType<InferenceObserver> {
    if (this.#watched.get(file) !== record) return undefined
    writeRecordSync(file, Object.assign(record, { isAnswering: true }))
    return () => {
      if (this.#watched.get(file) !== record) return
      Object.assign(record, { isAnswering: false, survived: record.survived + 1 })
      if (record.survived >= INFERENCES_WATCHED) this.#watched.delete(file)
      writeRecordSync(file, this.#watched.get(file))
    }
  }

  /** Ignores a record with a different fingerprint. */
  async #read(model: ModelName): Promise<CrashRecord | undefined> {
    const record = await readOptionalRecord(this.#file(model), CrashRecord, this.#options.store.log)
    return record?.circumstances === this.#options.circumstances ? record : undefined
  }

  /** Ignores write errors: an unwritable disk must not prevent serving. */
  async #persist(model: ModelName, record: CrashRecord): Promise<void> {
    await writeRecord(this.#file(model), record).catch(() => undefined)
  }

  #file(model: ModelName): string {
    return join(this.#options.store.folder(model), this.#options.file ?? 'first-minutes.json')
  }
}

/** The write is synchronous, so it precedes the inference. It survives a process crash without an fsync. */
function writeRecordSync(file: string, record: CrashRecord | undefined): void {
  try {
    if (record) writeFileSync(file, JSON.stringify(record))
    else rmSync(file, { force: true })
  } catch {
    // Ignore the error. The only consequence is that a crash would go uncounted.
  }
}
