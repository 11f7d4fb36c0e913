// Persists the listening port. The zone's nodes already know it, so a restarted controller reuses it if it is free.
import { join } from 'node:path'

import { z } from 'zod'

import { readRecord, writeRecord } from '#federation/coordinator/store/files.ts'

const PortRecord = z.object({ port: z.int().min(1).max(65_535) })

export async function lastPort(folder: string): Promise<number | undefined> {
  return (await readRecord(join(folder, 'port.json'), PortRecord))?.port
}

export async function rememberPort(folder: string, port: number): Promise<void> {
  if ((await lastPort(folder)) !== port) await writeRecord(join(folder, 'port.json'), { port })
}
