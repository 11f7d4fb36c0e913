// `tributary check`: prints validation errors, warnings about valid manifests that cannot work, and a summary.
import { readJudged } from '#local/folder/manifests.ts'

export async function checkFiles(files: string[], { json = false }: { json?: boolean }): Promise<void> {
  const found = { valid: 0, skipped: 0, errors: [] as string[], warnings: [] as string[] }
  for (const file of files) {
    const { right, others, lines, warnings } = await readJudged(file)
    found.valid += right.length
    found.skipped += others.length
    found.errors = found.errors.concat(lines)
    found.warnings = found.warnings.concat(warnings)
    if (lines.length > 0) process.exitCode = 2
    if (!json) for (const line of [...lines, ...warnings]) process.stdout.write(`${line}\n`)
  }
  const summary = `${found.valid} valid, ${found.skipped} skipped (other API groups)`
  process.stdout.write(`${json ? JSON.stringify(found) : summary}\n`)
}
