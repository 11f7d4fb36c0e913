// Keeps a container trainer's metrics of its newest update, which are sent with the next evaluation.
import * as z from 'zod'

import { UpdateMetrics } from '#federation/trainer/report.ts'
import { writeDurably } from '#util/files/durable.ts'
import { tryReadRecord } from '#util/files/records.ts'

import type { FinishedUpdate } from '../outbox/outbox.ts'

const Stored = z.object({
  formatVersion: z.literal(1),
  key: z.string(),
  digest: z.string(),
  metrics: UpdateMetrics,
})

type Update = Pick<FinishedUpdate, 'key' | 'digest'>

export async function saveMetrics(
  path: string,
  { key, digest }: Update,
  metrics: UpdateMetrics,
): Promise<void> {
  await writeDurably(path, JSON.stringify({ formatVersion: 1, key, digest, metrics }))
}

/** Returns undefined unless the file belongs to this update. */
export async function readMetrics(path: string, { key, digest }: Update): Promise<UpdateMetrics | undefined> {
  const stored = await tryReadRecord(path, Stored)
  return stored?.key === key && stored.digest === digest ? stored.metrics : undefined
}
