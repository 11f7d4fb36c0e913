// Persists the rollout state of a model's recent versions, so that a restart does not need the hub.
import { join } from 'node:path'

import * as z from 'zod'

import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import { writeRecord } from '#util/files/records.ts'
import { formatVersion } from '#util/files/format-version.ts'

import { readOptionalRecord } from './optional-record.ts'
import { type ModelStore, versionName } from './store.ts'

const MAX_VERSIONS = 8

const RolloutState = z.object({
  candidate: z.boolean(),
  attempt: z.int().min(0),
  /** Why the node rolled the version back. */
  failure: z.string().optional(),
})
export type RolloutState = z.infer<typeof RolloutState>

const RolloutRecord = z.object({
  formatVersion,
  versions: z.array(z.object({ key: z.string(), state: RolloutState })),
})

export async function readRolloutState(
  store: ModelStore,
  manifest: ModelVersionManifest,
): Promise<RolloutState> {
  const known = (await readVersions(store, manifest)).find(({ key }) => key === versionKey(manifest))
  return known?.state ?? { candidate: false, attempt: 0 }
}

export async function writeRolloutState(
  store: ModelStore,
  manifest: ModelVersionManifest,
  state: RolloutState,
): Promise<void> {
  const others = (await readVersions(store, manifest)).filter(({ key }) => key !== versionKey(manifest))
  const versions = [...others, { key: versionKey(manifest), state }].slice(-MAX_VERSIONS)
  await writeRecord(getRecordPath(store, manifest), { versions })
}

/** A corrupt file must not prevent serving. The hub resends the rollout rules. */
async function readVersions(store: ModelStore, manifest: ModelVersionManifest) {
  return (await readOptionalRecord(getRecordPath(store, manifest), RolloutRecord, store.log))?.versions ?? []
}

/** Includes the UID, because a recreated EdgeModel can have the same version number and digest. */
function versionKey(manifest: ModelVersionManifest): string {
  return `${versionName(manifest)} ${manifest.uid ?? ''}`
}

function getRecordPath(store: ModelStore, manifest: ModelVersionManifest): string {
  return join(store.folder(manifest), 'rollout.json')
}
