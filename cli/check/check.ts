// `tributary check` prints validation errors and a summary. It also warns if a valid manifest cannot work.
import { join } from 'node:path'
import { API_VERSION } from '#crds/common/names.ts'
import { KINDS } from '#crds/definition.ts'
import { getErrorMessage } from '#lib/errors.ts'
import { escapeControlChars } from '#local/folder/escape.ts'
import { formatKindAndName, readAndValidate } from '#local/folder/manifests.ts'

const SKIPPED_WARNING = `warning: skipped because of its API group; did you mean apiVersion: ${API_VERSION}?`

export async function checkFiles(files: string[], { json = false }: { json?: boolean }): Promise<void> {
  const result = { valid: 0, skipped: 0, errors: [] as string[], warnings: [] as string[] }
  for (const file of files) {
    const { valid, others, errors, ...checked } = await readAndValidate(file).catch((error: unknown) => {
      if (!getErrorMessage(error).endsWith('it is a directory, not a file')) throw error
      throw new Error(`${getErrorMessage(error)}; name the files, such as ${join(file, 'manifests/*.yaml')}`)
    })
    const warnings = others
      .filter((object) => KINDS.some(({ kind }) => kind === object['kind']))
      .map((object) => escapeControlChars(`${file}: ${formatKindAndName(object)}: ${SKIPPED_WARNING}`))
      .concat(checked.warnings)
    result.valid += valid.length
    result.skipped += others.length
    result.errors = result.errors.concat(errors)
    result.warnings = result.warnings.concat(warnings)
    if (errors.length > 0) process.exitCode = 2
    if (!json) for (const line of [...errors, ...warnings]) process.stdout.write(`${line}\n`)
  }
  const summary = `${result.valid} valid, ${result.skipped} skipped (other API groups)`
  process.stdout.write(`${json ? JSON.stringify(result) : summary}\n`)
}
