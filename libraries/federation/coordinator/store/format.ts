// Checks the format version of the hub's volume. The hub would misread an older campaign's full parameters as deltas,
// so it refuses to start on such a volume and explains the remedy.
import { join } from 'node:path'
import * as z from 'zod'
import { listDirectory, readRecord, writeRecord } from '#util/files/records.ts'

/** Increment when the meaning of existing records changes. Version 2: updates are deltas. */
export const VOLUME_FORMAT = 2

const FormatRecord = z.object({ format: z.number() })

/** Writes the current format to a volume without campaigns. Rejects a newer format or old-format campaigns. */
export async function checkVolumeFormat(directory: string): Promise<void> {
  const path = join(directory, 'format.json')
  const found = (await readRecord(path, FormatRecord))?.format ?? 1
  if (found === VOLUME_FORMAT) return
  const campaigns = await listDirectory(join(directory, 'campaigns'))
  if (found > VOLUME_FORMAT || campaigns.length > 0) {
    throw new Error(
      `${directory} holds ${campaigns.length} campaigns in format ${found}, this hub reads format ${VOLUME_FORMAT}: ` +
        'finish them with the version that started them and delete their FederatedRounds, or remove the campaigns ' +
        'directory, which fails them with HubDataLost; models and their versions are kept either way',
    )
  }
  await writeRecord(path, { format: VOLUME_FORMAT })
}
