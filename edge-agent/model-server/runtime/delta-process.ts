// Applies a delta in a child process. The work takes seconds of CPU and several times the model's memory.
import { applyModelDelta } from '#federation/artifact/model-delta.ts'
import { writeDurably } from '#util/files/durable.ts'
import { ownRole } from '#util/process/role.ts'
import { serveParent } from '#util/process/serve-parent.ts'
import { computeDigest } from '#util/digest.ts'
import { readFileBounded } from '#util/files/bounded.ts'
import { MAX_BLOB_BYTES } from '#federation/wire/protocol.ts'

import type { DeltaJob } from './messages.ts'

export async function applyDelta({ base, delta, next }: DeltaJob): Promise<void> {
  const older = await readFileBounded(base, MAX_BLOB_BYTES)
  const bytes = await applyModelDelta(older, await readFileBounded(delta, next.size), next.size)
  const digest = computeDigest(bytes)
  if (digest !== next.digest)
    throw new Error(`applying the delta produced a file with the unexpected digest ${digest}`)
  await writeDurably(next.path, bytes)
}

if (ownRole() === 'rebuilding') await serveParent(async (work) => await applyDelta(work as DeltaJob))
