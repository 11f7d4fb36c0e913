// Decides whether the pod is ready: it must have loaded every version that its predecessor served. A rolling update
// therefore stops at a release that cannot load one, but not at a model that was unusable before or that fails later.
// Only exceptions are recorded. Without a record, as after 0.4.0, the predecessor served the current stored version.
import { rm } from 'node:fs/promises'
import { join } from 'node:path'

import * as z from 'zod'

import { formatVersion } from '#util/files/format-version.ts'
import { writeRecord } from '#util/files/records.ts'

import { readOptionalRecord } from '../store/optional-record.ts'
import { versionName } from '../store/store.ts'
import { type ModelName, modelKey } from '../store/verify.ts'
import type { LoadingContext } from './load.ts'

/** The version `current` was not served. `served` is the version that replaced it, if any. */
const UnservedRecord = z.object({ formatVersion, current: z.string(), served: z.string().optional() })

type Context = Pick<LoadingContext, 'store' | 'catalog' | 'log'>

export class PodReadiness {
  readonly #context: Context
  /** Models that this process has loaded, or need not load. */
  readonly #settled = new Set<string>()
  #missing: string[] | undefined
  /** The live versions at the last update. */
  #live = ''

  constructor(context: Context) {
    this.#context = context
  }

  get hasStarted(): boolean {
    return this.#missing !== undefined
  }

  /** False until the first update. Once true, it stays true. */
  get isReady(): boolean {
    return this.#missing?.length === 0
  }

  /** The models that the predecessor served and this process does not, as `<namespace>/<name>`. */
  get missing(): readonly string[] {
    return this.#missing ?? []
  }

  /** Call after the stored models were restored, and then every few seconds, but not during an install. */
  async update(): Promise<void> {
    const { store, catalog, log } = this.#context
    const live = catalog
      .all()
      .flatMap(({ manifest, thread }) =>
        thread.alive ? `${modelKey(manifest)} ${versionName(manifest)}` : [],
      )
      .join()
    if (this.isReady && live === this.#live) return
    this.#live = live
    const missing: string[] = []
    for (const model of await store.models()) if (!(await this.#settle(model))) missing.push(modelKey(model))
    if (missing.length > 0 && missing.join() !== this.missing.join())
      log.error({ models: missing }, 'not ready: cannot load versions that this node served before')
    this.#missing = missing
  }

  /** Returns false, and leaves the record to the next agent, if the predecessor's version is not loaded. */
  async #settle(model: ModelName): Promise<boolean> {
    const { store, catalog, log } = this.#context
    const current = (await store.candidates(model))[0]?.name
    if (current === undefined) return true
    const active = catalog.serving(model)
    const served = active?.thread.alive ? versionName(active.manifest) : undefined
    const file = join(store.folder(model), 'unserved.json')
    if (served !== current && !this.isReady && !this.#settled.has(modelKey(model))) {
      const record = await readOptionalRecord(file, UnservedRecord, log)
      if (record?.current !== current || ![undefined, served].includes(record.served)) return false
    }
    this.#settled.add(modelKey(model))
    const saving =
      served === current
        ? rm(file, { force: true })
        : writeRecord(file, { formatVersion: 1, current, served })
    await saving.catch((error: unknown) =>
      log.warn({ file, error: String(error) }, 'failed to record which version is served'),
    )
    return true
  }
}
