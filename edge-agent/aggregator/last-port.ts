// Persists the listening port, so that a restarted controller can reuse the port that the zone's nodes know.
import { join } from 'node:path'

import * as z from 'zod'

import { readRecord, writeRecord } from '#util/files/records.ts'

const PortRecord = z.object({ port: z.int().min(1).max(65_535) })

export async function readLastPort(dir: string): Promise<number | undefined> {
  return (await readRecord(join(dir, 'port.json'), PortRecord))?.port
}

export async function saveLastPort(dir: string, port: number): Promise<void> {
  if ((await readLastPort(dir)) !== port) await writeRecord(join(dir, 'port.json'), { port })
}
