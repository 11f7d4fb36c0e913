/* `make faults T=e2e/faults/standalone`: runs `tributary serve` from the release's archives, on an x64 machine. */
import { mkdir, mkdtemp, rename, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { silentProgress } from '#build/common/progress.ts'
import { run } from '#build/common/run.ts'
import { formatMegabytes } from '#build/images/build.ts'
import type { Architecture } from '#build/images/platform.ts'
import { buildArchive } from '#build/release/archive/archive.ts'
import { report, type Row, row } from '#build/report/rows.ts'
import { createEmulator, writeNodeLauncher } from '#e2e/arm64/emulator.ts'
import { exportToRegistry } from '#e2e/standalone/exports.ts'
import { createRootFileSystem } from '#e2e/standalone/root-file-system.ts'
import { followVersions, type Installation } from '#e2e/standalone/scenario.ts'
import { killRepeatedly } from './kills.ts'

const KILLS = 20
const NONE = { goal: 0, direction: 'atMost' } as const

const dir = await mkdtemp(path.join(tmpdir(), 'standalone-'))
try {
  report({ rows: [...(await checkX64()), ...(await checkArm64())] })
} finally {
  await rm(dir, { recursive: true })
}

async function checkX64(): Promise<Row[]> {
  const root = path.join(dir, 'x64')
  const program = [...(await createRootFileSystem(root)), '/opt/tributary/bin/tributary']
  const size = await unpackArchive('amd64', path.join(root, 'opt'))
  const at = (name: string): Installation => ({ program, dir: path.join(root, name), deviceDir: `/${name}` })
  const rows = await follow('x64', at('follow'), size)
  await using exported = await exportToRegistry()
  const { old, next, wrong } = await killRepeatedly(at('kills'), exported, KILLS)
  const note = `${KILLS} kills; the old version answered after ${old}, the new one after ${next}`
  const name = 'x64: offline restarts after a kill that serve neither the old nor the new version'
  return [...rows, row({ name, value: wrong, unit: 'restarts', ...NONE, note })]
}

async function checkArm64(): Promise<Row[]> {
  const home = path.join(dir, 'arm64')
  const size = await unpackArchive('arm64', home)
  const { command, root } = await createEmulator(home)
  // Leave the emulator only glibc, so that the archive's own C++ libraries are used.
  for (const library of ['usr/lib/aarch64-linux-gnu', 'lib/aarch64-linux-gnu/libgcc_s.so.1'])
    await rm(path.join(root, library), { recursive: true })
  const node = path.join(home, 'tributary/libexec/node')
  await rename(node, `${node}-arm64`)
  await writeNodeLauncher(node, command, `${node}-arm64`)
  const data = path.join(home, 'data')
  const program = [path.join(home, 'tributary/bin/tributary')]
  return await follow('ARM64 under QEMU', { program, dir: data, deviceDir: data }, size)
}

async function unpackArchive(architecture: Architecture, into: string): Promise<string> {
  const archive = await buildArchive(dir, architecture, silentProgress)
  await mkdir(into, { recursive: true })
  await run('tar', ['--extract', `--file=${archive}`, `--directory=${into}`])
  return formatMegabytes((await stat(archive)).size)
}

async function follow(name: string, installation: Installation, size: string): Promise<Row[]> {
  await using exported = await exportToRegistry()
  const { load, offlineVersion, versionAfterReplay } = await followVersions(installation, exported)
  return [
    row({
      name: `${name}: failed requests during three versions, a rollback and a replayed pointer`,
      value: load.failures.length,
      unit: 'requests',
      ...NONE,
      note: `of ${load.requests}; versions ${load.versions.join(', ')}; the archive has ${size}`,
    }),
    row({
      name: `${name}: restarts that serve the right version, with a replayed pointer and with the registry down`,
      value: [offlineVersion, versionAfterReplay].filter((version) => version === 2).length,
      goal: 2,
      unit: 'restarts',
    }),
  ]
}
