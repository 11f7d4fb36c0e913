// Bundles the browser code of the dashboard and of the comparison report.
import { mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { build, type Metafile, type OutputFile } from 'esbuild'
import { checkoutFolder } from '../common/paths.ts'

export interface BundledPackage {
  readonly name: string
  readonly version: string
  readonly license: string
  readonly directory: string
}

/** Replaces each file atomically, because a running dashboard or test may read it. */
export async function buildAssets(dir: string): Promise<void> {
  const { outputFiles, metafile } = await bundlePages()
  await mkdir(dir, { recursive: true })
  const notices = { path: 'LICENSES.txt', contents: await formatLicenses(await findPackages(metafile)) }
  for (const { path: name, contents } of [...outputFiles, notices]) {
    const file = path.join(dir, path.basename(name))
    await writeFile(`${file}.${process.pid}`, contents)
    await rename(`${file}.${process.pid}`, file)
  }
}

/** These are development dependencies, so npm does not know that they are shipped. */
export async function listBundledPackages(): Promise<BundledPackage[]> {
  return findPackages((await bundlePages()).metafile)
}

async function bundlePages(): Promise<{ outputFiles: OutputFile[]; metafile: Metafile }> {
  return build({
    absWorkingDir: checkoutFolder,
    entryPoints: [
      'cli/libraries/dashboard/web/main.tsx',
      'cli/libraries/dashboard/web/report.ts',
      'cli/libraries/dashboard/web/charts.ts',
      'cli/libraries/dashboard/web/styles/verdict.css',
    ],
    outdir: 'assets',
    entryNames: '[name]',
    write: false,
    metafile: true,
    bundle: true,
    format: 'iife',
    // The first releases with AbortSignal.any and Object.groupBy. esbuild adds no polyfills.
    target: ['chrome120', 'firefox124', 'safari17.4'],
    jsx: 'automatic',
    minify: true,
    // A comparison report is passed on without LICENSES.txt.
    legalComments: 'eof',
    logLevel: 'warning',
  })
}

async function findPackages({ outputs }: Metafile): Promise<BundledPackage[]> {
  const directories = Object.values(outputs)
    .flatMap(({ inputs }) => Object.entries(inputs))
    .filter(([, { bytesInOutput }]) => bytesInOutput > 0)
    .flatMap(([file]) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file) ?? [])
  return Promise.all(
    [...new Set(directories)].sort().map(async (relative) => {
      const directory = path.join(checkoutFolder, relative)
      const manifest = await readFile(path.join(directory, 'package.json'), 'utf8')
      const { name, version, license } = JSON.parse(manifest) as BundledPackage
      return { name, version, license, directory }
    }),
  )
}

async function formatLicenses(packages: readonly BundledPackage[]): Promise<string> {
  const sections = packages.map(async ({ name, version, license, directory }) => {
    const file = (await readdir(directory)).find((entry) => /^(un)?licen[cs]e/i.test(entry))
    const text = file ? await readFile(path.join(directory, file), 'utf8') : license
    return `${name} ${version}\n\n${text.trim()}\n`
  })
  return (await Promise.all(sections)).join('\n---\n\n')
}
