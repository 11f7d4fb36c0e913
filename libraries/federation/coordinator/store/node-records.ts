// Loads a directory that has one record for each node.
import { join } from 'node:path'
import type { z } from 'zod'
import { listDirectory, readRecord } from '#util/files/records.ts'

export async function loadAll<T extends { participant: string }>(
  directory: string,
  schema: z.ZodType<T>,
  into: Map<string, T>,
): Promise<void> {
  for (const name of await listDirectory(directory)) {
    if (!name.endsWith('.json')) continue
    const record = await readRecord(join(directory, name), schema)
    if (record) into.set(record.participant, record)
  }
}
