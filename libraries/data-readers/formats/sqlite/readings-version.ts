// A readings database stores its format version in SQLite's user_version. The default, 0, means version 1.
import type { DatabaseSync } from 'node:sqlite'

import { describeNewerFormat } from '#util/files/format-version.ts'

import { UnreadableError } from '../../table/errors.ts'

/** Holds collector state, not readings. The suffix is the format version; older releases ignore an unknown table. */
export const STATE_TABLE = 'collector_state_v1'

/** The message has no file name and no reading, so it may leave the node. */
export class NewerReadingsError extends UnreadableError {}

export function checkReadingsFormat(database: DatabaseSync): void {
  const version = Number(database.prepare('PRAGMA user_version').get()?.['user_version'])
  if (version > 1) throw new NewerReadingsError(`the readings database: ${describeNewerFormat(version)}`)
}
