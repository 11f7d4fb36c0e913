// publishing.json: the progress of one model's exports.
import { join } from 'node:path'
import * as z from 'zod'
import { formatVersion } from '#util/files/format-version.ts'
import { readRecord, writeRecord } from '#util/files/records.ts'

const DestinationRecord = z.object({
  storageUri: z.string(),
  /** Versions still to be exported, oldest first. */
  pending: z.array(z.int()),
  /** The most recently exported version. */
  copied: z.object({ version: z.int(), manifest: z.string(), address: z.string() }).optional(),
  /** The latest pointer. Releases up to 0.2.0 write none. */
  pointer: z.object({ sequence: z.int(), manifest: z.string() }).optional(),
})
export type DestinationRecord = z.infer<typeof DestinationRecord>

const ExportRecord = z.object({ formatVersion, places: z.array(DestinationRecord) })
const FILE = 'publishing.json'

export async function readDestinations(directory: string): Promise<DestinationRecord[]> {
  return (await readRecord(join(directory, FILE), ExportRecord))?.places ?? []
}

export async function writeDestinations(
  directory: string,
  places: readonly DestinationRecord[],
): Promise<void> {
  await writeRecord(join(directory, FILE), { places })
}
