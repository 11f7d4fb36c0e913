// Bundles the browser code of the dashboard and of the comparison report.
import { existsSync } from 'node:fs'
import { mkdir, rename, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { build } from 'esbuild'
import { checkoutFolder } from '../common/paths.ts'

const ENTRIES = ['dashboard/web/main.tsx', 'dashboard/web/report.ts']

/** Replaces each file atomically, because a running dashboard or test may read it. */
export async function buildAssets(dir: string): Promise<void> {
  const { outputFiles } = await build({
    absWorkingDir: checkoutFolder,
    entryPoints: ENTRIES.filter((entry) => existsSync(path.join(checkoutFolder, entry))),
    outdir: dir,
    write: false,
    bundle: true,
    format: 'iife',
    target: ['chrome120', 'firefox121', 'safari17'],
    jsx: 'automatic',
    minify: true,
    // The libraries' licenses require their notices in every copy.
    legalComments: 'eof',
    logLevel: 'warning',
  })
  await mkdir(dir, { recursive: true })
  for (const { path: file, contents } of outputFiles) {
    const partial = `${file}.${process.pid}`
    await writeFile(partial, contents)
    await rename(partial, file)
  }
}
