// Writes the Helm chart to charts/tributary, or to the directory given as the first argument. Stale files are removed.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { chartFiles } from './chart.ts'

const dir = process.argv[2] ?? fileURLToPath(new URL('./tributary', import.meta.url))
rmSync(dir, { recursive: true, force: true })
for (const [path, content] of Object.entries(chartFiles())) {
  const file = join(dir, path)
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, content)
}
