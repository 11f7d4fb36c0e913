// Child process that applies a model delta, which takes seconds of CPU time and several times the model's size in
// memory. Importing this file has no effect unless the process was started in that role.
import { applyModelDelta } from '#federation/artefact/model-delta.ts'
import { writeDurably } from '#federation/durable.ts'
import { ownRole } from '#federation/process/role.ts'
import { serveParent } from '#federation/process/serve-parent.ts'
import { computeDigest } from '#federation/wire/digest.ts'
import { MAXIMUM_BLOB_BYTES } from '#federation/wire/names.ts'

import type { DeltaJob } from './model-jobs.ts'
import { readBounded } from './model-store.ts'

export async function applyDelta({ base, delta, next }: DeltaJob): Promise<void> {
  const older = await readBounded(base, MAXIMUM_BLOB_BYTES)
  const bytes = await applyModelDelta(older, await readBounded(delta, next.size), next.size)
  const digest = computeDigest(bytes)
  if (digest !== next.digest)
    throw new Error(`applying the delta produced a file with the unexpected digest ${digest}`)
  await writeDurably(next.path, bytes)
}

if (ownRole() === 'rebuilding') await serveParent(async (work) => await applyDelta(work as DeltaJob))
