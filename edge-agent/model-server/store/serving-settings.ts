// Persists how a model is served, so that the settings also apply after a restart without the hub.
import { availableParallelism } from 'node:os'
import { join } from 'node:path'

import * as z from 'zod'

import { writeRecord } from '#util/files/records.ts'
import { formatVersion } from '#util/files/format-version.ts'

import { readOptionalRecord } from './optional-record.ts'
import type { ModelStore } from './store.ts'
import type { ModelName } from './verify.ts'

const ServingRecord = z.object({ formatVersion, threads: z.int().min(1), conversions: z.string().optional() })

interface ServingSettings {
  readonly threads?: number | undefined
  readonly conversions?: string | undefined
}

/** The conversions of a machine without DeviceProfiles, whose user has chosen the model, as for `predict`. */
export const ANY_CONVERSIONS = '*'

/** Returns the threads to load the model with. More threads than this process has CPUs would only be slower. */
export async function readThreads(
  store: ModelStore,
  model: ModelName,
  cpus = availableParallelism(),
): Promise<number> {
  return Math.min((await readSettings(store, model)).threads ?? 1, cpus)
}

/** Writes only changed values, so a model with the default settings has no file. */
export async function writeSettings(
  store: ModelStore,
  model: ModelName,
  { threads = 1, conversions }: ServingSettings,
): Promise<void> {
  const stored = await readSettings(store, model)
  if (threads !== (stored.threads ?? 1) || conversions !== stored.conversions)
    await writeRecord(getRecordPath(store, model), { threads, conversions })
}

/** A corrupt file must not prevent serving. The hub resends the settings. */
export async function readSettings(store: ModelStore, model: ModelName): Promise<ServingSettings> {
  return (await readOptionalRecord(getRecordPath(store, model), ServingRecord, store.log)) ?? {}
}

function getRecordPath(store: ModelStore, model: ModelName): string {
  return join(store.folder(model), 'serving.json')
}
