// Persists when the EdgeModels that share a name were created, so that the oldest keeps the short name after a restart
// without the hub.
import { join } from 'node:path'

import * as z from 'zod'

import { formatVersion } from '#util/files/format-version.ts'
import { writeRecord } from '#util/files/records.ts'

import { readOptionalRecord } from './optional-record.ts'
import type { ModelStore } from './store.ts'
import type { ModelName } from './verify.ts'

export interface DatedModel extends ModelName {
  /** When the EdgeModel was created. Absent if the hub has not sent it. */
  readonly createdUnixMs?: number | undefined
}

const CreationRecord = z.object({ formatVersion, createdUnixMs: z.number().optional() })

export async function listDatedModels(store: ModelStore): Promise<DatedModel[]> {
  const models = await store.models()
  return await Promise.all(
    models.map(async (model) => ({ ...model, createdUnixMs: await read(store, model) })),
  )
}

/** Writes only changed times, and only those of models that share their name. */
export async function saveCreationTimes(store: ModelStore, models: readonly DatedModel[]): Promise<void> {
  for (const model of models) {
    const { name, createdUnixMs } = model
    if (!models.some((other) => other !== model && other.name === name)) continue
    if (createdUnixMs === (await read(store, model))) continue
    const file = getRecordPath(store, model)
    await writeRecord(file, { formatVersion: 1, createdUnixMs }).catch((error: unknown) =>
      store.log?.warn({ file, error: String(error) }, 'failed to persist which model has the short name'),
    )
  }
}

async function read(store: ModelStore, model: ModelName): Promise<number | undefined> {
  return (await readOptionalRecord(getRecordPath(store, model), CreationRecord, store.log))?.createdUnixMs
}

function getRecordPath(store: ModelStore, model: ModelName): string {
  return join(store.folder(model), 'created.json')
}
