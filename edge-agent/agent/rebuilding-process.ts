// The process that applies a difference between versions: it takes the processor for seconds, and several times the memory of the model.
// Importing this file does nothing but in a process that was started for that.
import { applyModelDelta } from '#federation/artefact/model-delta.ts'
import { writeDurably } from '#federation/durable.ts'
import { ownRole } from '#federation/process/role.ts'
import { serveParent } from '#federation/process/serve-parent.ts'
import { digestOf } from '#federation/wire/digest.ts'
import { MAXIMUM_BLOB_BYTES } from '#federation/wire/names.ts'

import type { Rebuilding } from './model-jobs.ts'
import { readBounded } from './model-store.ts'

export async function applyDifference({ base, delta, next }: Rebuilding): Promise<void> {
  const older = await readBounded(base, MAXIMUM_BLOB_BYTES)
  const bytes = await applyModelDelta(older, await readBounded(delta, next.size), next.size)
  const digest = digestOf(bytes)
  if (digest !== next.digest) throw new Error(`the difference gives a file with the digest ${digest}`)
  await writeDurably(next.path, bytes)
}

if (ownRole() === 'rebuilding') await serveParent(async (work) => await applyDifference(work as Rebuilding))
