// Tests `tributary serve` against real servers. `make faults` adds the packed archives, ARM64 and kills.
import { mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { checkoutFolder } from '#build/common/paths.ts'
import { silentProgress } from '#build/common/progress.ts'
import { run } from '#build/common/run.ts'
import { toImageArchitecture } from '#build/images/platform.ts'
import { stageArchive } from '#build/release/archive/archive.ts'
import { exportToBucket, exportToRegistry } from './exports.ts'
import { createRootFileSystem } from './root-file-system.ts'
import { followVersions } from './scenario.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'

const EXPECTED = {
  load: { failures: [], versions: [1, 2, 3, 2] },
  storedVersions: [2, 3],
  exitStatus: 0,
  offlineVersion: 2,
  versionAfterReplay: 2,
}

let dir: string
let root: string
let inRoot: string[]

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'serve-'))
  root = join(dir, 'root')
  inRoot = await createRootFileSystem(root)
  await stageArchive(join(root, 'opt/any place'), toImageArchitecture(process.arch), silentProgress)
  await symlink('/opt/any place/bin/tributary', join(root, 'bin/tributary'))
}, 600_000)
afterAll(async () => await rm(dir, { recursive: true }))

it('follows a registry from a root file system with only glibc and BusyBox', async () => {
  await using exported = await exportToRegistry()
  const installation = { program: [...inRoot, '/bin/tributary'], dir: join(root, 'data'), deviceDir: '/data' }
  expect(await followVersions(installation, exported)).toMatchObject(EXPECTED)
})

it('follows a bucket', async () => {
  await using exported = await exportToBucket()
  const program = [process.execPath, CLI_PROGRAM]
  const data = join(dir, 'data')
  expect(await followVersions({ program, dir: data, deviceDir: data }, exported)).toMatchObject(EXPECTED)
})

it('loads the image decoder in that root file system', async () => {
  const script = `require('/opt/any place/program/node_modules/sharp')
    ({ create: { width: 1, height: 1, channels: 3, background: 'red' } }).raw().toBuffer()
    .then((pixel) => process.stdout.write(pixel.toString('hex')))`
  await writeFile(join(root, 'decode.cjs'), script)
  const commandLine = [...inRoot, '/opt/any place/libexec/node', '/decode.cjs']
  const [command = '', ...args] = commandLine
  expect(await run(command, args, { environment: { LD_LIBRARY_PATH: '/opt/any place/lib' } })).toBe('ff0000')
})

it('needs the glibc release that the guide states', async () => {
  const [needed = ''] = (await readFile(join(root, 'opt/any place/share/requirements.txt'), 'utf8')).split(
    ':',
  )
  expect(needed).toMatch(/^glibc 2\.\d+ or newer$/)
  expect(await readFile(join(checkoutFolder, 'docs/guides/standalone.md'), 'utf8')).toContain(needed)
})
