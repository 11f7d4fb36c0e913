// Lets editors complete and validate a campaign folder's manifests. The folder gets its own copy of the JSON schema and
// refers to it by a relative path, so the reference survives a move, a clone and an upgrade of Tributary.
import { constants, copyFileSync, existsSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { formatCommand } from '#local/folder/trainers.ts'
import { getExampleDir } from '../../examples/prepared.ts'
import { SCHEMA_FILE } from '../../examples/shipped-files.ts'

/** It is stored beside manifests/, because kubectl would try to apply a JSON file in there. */
const COPY = 'tributary.schema.json'

/** The first line of each YAML document in manifests/. */
export const SCHEMA_COMMENT = `# yaml-language-server: $schema=../${COPY}\n`

const getShippedPath = (): string => getExampleDir(join('..', SCHEMA_FILE))

/** Throws if the folder already has the file. */
export function writeEditorSchema(folder: string): void {
  copyFileSync(getShippedPath(), join(folder, COPY), constants.COPYFILE_EXCL)
}

/** An editor would mark the fields of a newer version as unknown. */
export function describeOutdatedSchema(folder: string): string | undefined {
  const copy = join(folder, COPY)
  const shipped = getShippedPath()
  if (!existsSync(copy)) return undefined
  const current = readFileSync(shipped)
  if (statSync(copy).size === current.length && current.equals(readFileSync(copy))) return undefined
  return `${copy} is not the schema of this version; to update it, run ${formatCommand(['cp', shipped, copy])}`
}
