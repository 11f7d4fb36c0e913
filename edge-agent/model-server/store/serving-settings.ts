// Persists how a model is served, so that the settings also apply after a restart without the hub.
import { availableParallelism } from 'node:os'
import { join } from 'node:path'

import * as z from 'zod'

import { writeRecord } from '#util/files/records.ts'
import { formatVersion } from '#util/files/format-version.ts'

import { readOptionalRecord } from './optional-record.ts'
import type { ModelStore } from './store.ts'
import type { ModelName } from './verify.ts'

const ServingRecord = z.object({ formatVersion, threads: z.int().min(1) })

/** Returns the threads to load the model with. More threads than this process has CPUs would only be slower. */
export async function readThreads(
  store: ModelStore,
  model: ModelName,
  cpus = availableParallelism(),
): Promise<number> {
  return Math.min(await readRequestedThreads(store, model), cpus)
}

/** Writes only a changed value, so a model that never sets its threads has no file. */
export async function writeThreads(store: ModelStore, model: ModelName, threads = 1): Promise<void> {
  if (threads !== (await readRequestedThreads(store, model)))
    await writeRecord(getRecordPath(store, model), { threads })
}

/** A corrupt file must not prevent serving. The hub resends the settings. */
async function readRequestedThreads(store: ModelStore, model: ModelName): Promise<number> {
  return (await readOptionalRecord(getRecordPath(store, model), ServingRecord, store.log))?.threads ?? 1
}

function getRecordPath(store: ModelStore, model: ModelName): string {
  return join(store.folder(model), 'serving.json')
}
