// The last version that this node had of each model that it gave up. Otherwise a wish for nothing, and then for an old version, would
// take the node back to that.
import { z } from 'zod'

import { writeRecord } from '#federation/coordinator/store/files.ts'
import { formatVersion } from '#federation/format-version.ts'

import { type WarningLog, readExpendableRecord } from './expendable-record.ts'
import type { SignedVersion } from './succession.ts'
import type { ModelName } from './verify.ts'

/** Those that went first are forgotten first. */
const MAXIMUM_MODELS = 1000

/** The file is an array, so each entry carries the version marker. */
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

  async lastOf(model: ModelName): Promise<SignedVersion | undefined> {
    return (await this.#read()).find((removed) => isSame(removed, model))
  }

  async remember({ namespace, name, uid, version, created, model }: Removed): Promise<void> {
    const others = (await this.#read()).filter((removed) => !isSame(removed, { namespace, name }))
    const last = { namespace, name, uid, version, created, model }
    await writeRecord(this.#file, [...others, last].slice(-MAXIMUM_MODELS))
  }

  /** A damaged file is no reason to install nothing any more. */
  async #read(): Promise<Removed[]> {
    return (await readExpendableRecord(this.#file, z.array(Removed), this.#log)) ?? []
  }
}

function isSame(one: ModelName, other: ModelName): boolean {
  return one.namespace === other.namespace && one.name === other.name
}
