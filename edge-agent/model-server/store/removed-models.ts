// Records the last version of each removed model, so that removing a model cannot bypass the downgrade check.
import * as z from 'zod'

import { writeRecord } from '#util/files/records.ts'
import { formatVersion } from '#util/files/format-version.ts'

import { type WarningLog, readOptionalRecord } from './optional-record.ts'
import type { SignedVersion } from './downgrade-check.ts'
import type { ModelName } from './verify.ts'

/** The oldest entries are dropped first. */
const MAX_MODELS = 1000

/** The file is an array, so each entry carries its own format version. */
const Removed = z.object({
  formatVersion,
  namespace: z.string(),
  name: z.string(),
  uid: z.string().optional(),
  version: z.number(),
  created: z.string(),
  model: z.object({ digest: z.string(), size: z.number() }),
})
type Removed = z.infer<typeof Removed>

export class RemovedModels {
  readonly #file: string
  readonly #log: WarningLog | undefined

  constructor(file: string, log?: WarningLog) {
    this.#file = file
    this.#log = log
  }

  async findLast(model: ModelName): Promise<SignedVersion | undefined> {
    return (await this.#read()).find((removed) => isSame(removed, model))
  }

  async add({ namespace, name, uid, version, created, model }: Removed): Promise<void> {
    const others = (await this.#read()).filter((removed) => !isSame(removed, { namespace, name }))
    const last = { namespace, name, uid, version, created, model }
    await writeRecord(this.#file, [...others, last].slice(-MAX_MODELS))
  }

  /** A corrupt file must not block all future installs. */
  async #read(): Promise<Removed[]> {
    return (await readOptionalRecord(this.#file, z.array(Removed), this.#log)) ?? []
  }
}

function isSame(one: ModelName, other: ModelName): boolean {
  return one.namespace === other.namespace && one.name === other.name
}
