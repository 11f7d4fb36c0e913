import { spawnSync } from 'node:child_process'
import { existsSync, globSync } from 'node:fs'
import path from 'node:path'
import { build } from 'esbuild'
import { expect, it } from 'vitest'
import { checkoutFolder } from '../common/paths.ts'
import { SHIPPED_FILES } from '../../examples/shipped-files.ts'
import packageDescription from '../../package.json' with { type: 'json' }

const launcher = path.join(checkoutFolder, 'bin/tributary.mjs')

it.each(['24.21.0', '26.3.0'])('exits with a clear error on Node.js %s', (version) => {
  const older = `data:text/javascript,Object.defineProperty(process.versions,'node',{value:'${version}'})`
  const { status, stderr } = spawnSync(process.execPath, [`--import=${older}`, launcher, '--version'])
  expect([status, stderr.toString()]).toEqual([
    2,
    `tributary: needs Node.js 26.13 or newer; this is ${version}\n`,
  ])
})

it('exits with a clear error if it is installed from git on Windows', () => {
  const windows = "data:text/javascript,Object.defineProperty(process,'platform',{value:'win32'})"
  const { status, stderr } = spawnSync(process.execPath, [`--import=${windows}`, launcher, '--version'])
  expect([status, stderr.toString()]).toEqual([2, expect.stringContaining('needs Linux')])
})

it('includes every file that the CLI imports or copies when installed from git', async () => {
  const { metafile } = await build({
    absWorkingDir: checkoutFolder,
    entryPoints: ['cli/main.ts', 'bin/tributary.mjs', 'bin/sources.mjs'],
    outdir: 'unwritten',
    write: false,
    metafile: true,
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
  })
  const packed = listPackedFiles()
  const imported = Object.keys(metafile.inputs).filter((file) => existsSync(path.join(checkoutFolder, file)))
  const copied = globSync(SHIPPED_FILES, { cwd: checkoutFolder })
  expect(copied).toContain('python/src/tributary_fl/flower/__main__.py')
  expect(copied.filter((file) => !packed.includes(file))).toEqual([])
  expect(imported.length).toBeGreaterThan(100)
  expect(imported.filter((file) => !packed.includes(file))).toEqual([])
  expect(packed.filter((file) => /\.test\.ts$|^(e2e|bench|build)\//.test(file))).toEqual([])
})

it('defines no npm scripts, which would break installation from git', () => {
  // With a script such as `prepare`, `build` or `install`, npm breaks global installations from a git URL (npm/cli 8440).
  expect(packageDescription).not.toHaveProperty('scripts')
})

function listPackedFiles(): string[] {
  const { stdout } = spawnSync('npm', ['pack', '--dry-run', '--json'], { cwd: checkoutFolder })
  const [pack] = JSON.parse(stdout.toString()) as [{ files: { path: string }[] }]
  return pack.files.map((file) => file.path)
}
