// `tributary check` prints validation errors and a summary. It also warns if a valid manifest cannot work.
import { readAndValidate } from '#local/folder/manifests.ts'

export async function checkFiles(files: string[], { json = false }: { json?: boolean }): Promise<void> {
  const result = { valid: 0, skipped: 0, errors: [] as string[], warnings: [] as string[] }
  for (const file of files) {
    const { valid: validManifests, others, errors, warnings } = await readAndValidate(file)
    result.valid += validManifests.length
    result.skipped += others.length
    result.errors = result.errors.concat(errors)
    result.warnings = result.warnings.concat(warnings)
    if (errors.length > 0) process.exitCode = 2
    if (!json) for (const line of [...errors, ...warnings]) process.stdout.write(`${line}\n`)
  }
  const summary = `${result.valid} valid, ${result.skipped} skipped (other API groups)`
  process.stdout.write(`${json ? JSON.stringify(result) : summary}\n`)
}
