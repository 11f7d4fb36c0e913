/* `make faults T=e2e/faults/release`: checks that any user builds the same release, then installs it without a registry. */
import { mkdtempDisposable, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { row, type Row } from '#build/report/rows.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { checkoutFolder, imagesFolder, stateFolder } from '#build/common/paths.ts'
import { createProgress, type Progress, step } from '#build/common/progress.ts'
import { run } from '#build/common/run.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { images } from '#build/images/bundle.ts'
import { toImageArchitecture } from '#build/images/platform.ts'
import { installRelease } from '#e2e/product/install.ts'
import { scanImageBinaries } from '#build/release/elf-architecture.ts'
import { buildRelease, releaseFiles } from '#build/release/release.ts'
import { makePortablePath } from '#build/release/testing/portable-path.ts'
import { computeFileDigest } from '#util/digest.ts'
import packageDescription from '../../../package.json' with { type: 'json' }
import { trainAndServe } from '../installed-release.ts'
import { runOnCluster } from '../on-cluster.ts'
import { type Clone, cloneForNobody, SYSTEM_PATH } from './as-nobody.ts'

const ROUNDS = 5
const RELEASE_DIR = path.join(checkoutFolder, 'dist', 'release')
const TOPOLOGY = { ...defaultTopology, nodes: defaultTopology.nodes.slice(0, 3) }

const rows = [...(await buildAsBothUsers(createProgress())), await checkArm64Images()]

await runOnCluster(
  { name: 'release', topology: TOPOLOGY },
  async (cluster) => ({ rows: [...rows, ...(await trainAndServe(cluster, 'release', ROUNDS))] }),
  install,
)

async function buildAsBothUsers(progress: Progress): Promise<Row[]> {
  await using scratch = await mkdtempDisposable(path.join(tmpdir(), 'tributary-release-'))
  const clone = await cloneForNobody(scratch.path)
  // Debian may have updated its packages since they were cached.
  for (const dir of [imagesFolder, path.join(stateFolder, 'debian')])
    await rm(dir, { recursive: true, force: true })
  const portablePath = await makePortablePath(path.join(scratch.path, 'tools'), SYSTEM_PATH)
  const buildAsNobody = async (): Promise<void> => {
    await step(progress, 'make package as nobody', () => clone.make('package', portablePath))
    await step(progress, 'make release as nobody', () => clone.make('release', SYSTEM_PATH))
  }
  const builds = [buildRelease(RELEASE_DIR, progress), buildAsNobody()]
  // If one build fails, the other still has to end before its directory is removed.
  await Promise.allSettled(builds)
  await Promise.all(builds)
  return [await compareReleases(clone), await checkPackage(clone)]
}

async function compareReleases(clone: Clone): Promise<Row> {
  const ours = await digestFiles(RELEASE_DIR)
  const theirs = await digestFiles(path.join(clone.dir, 'dist', 'release'))
  const names = [...new Set([...ours.keys(), ...theirs.keys()])]
  const differing = names.filter((name) => ours.get(name) !== theirs.get(name))
  return row({
    name: 'files that differ between the builds of root and `nobody`',
    value: differing.length,
    goal: 0,
    direction: 'atMost',
    unit: 'files',
    note: [`of ${names.length}`, ...differing].join('; '),
  })
}

async function digestFiles(dir: string): Promise<Map<string, string>> {
  const digests = new Map<string, string>()
  for (const entry of await readdir(dir, { recursive: true, withFileTypes: true })) {
    const file = path.join(entry.parentPath, entry.name)
    if (entry.isFile()) digests.set(path.relative(dir, file), await computeFileDigest(file))
  }
  return digests
}

async function checkPackage(clone: Clone): Promise<Row> {
  const cwd = path.join(clone.dir, 'dist')
  await run('tar', ['--extract', `--file=tributary-${packageDescription.version}.tgz`], { cwd })
  const printed = await run(process.execPath, ['package/bin/tributary.mjs', '--version'], { cwd })
  return row({
    name: 'packages that start after `make package` without root, apt, dpkg and conda',
    value: Number(printed.includes(packageDescription.version)),
    goal: 1,
    unit: 'packages',
  })
}

async function checkArm64Images(): Promise<Row> {
  const programs = await Promise.all(
    images.map(async (image) =>
      scanImageBinaries(path.join(RELEASE_DIR, releaseFiles.image(image, 'arm64'))),
    ),
  )
  const processors = programs.flatMap((each) => [...each.values()])
  return row({
    name: 'ARM64 binaries in the ARM64 images',
    value: processors.filter((name) => name === 'arm64').length,
    goal: processors.length,
    unit: 'files',
  })
}

async function install(cluster: Cluster, progress: Progress): Promise<void> {
  await step(progress, 'load images onto the nodes', async () => {
    const architecture = toImageArchitecture(process.arch)
    for (const image of images)
      await cluster.loadImage(path.join(RELEASE_DIR, releaseFiles.image(image, architecture)))
  })
  await step(progress, 'helm install: packaged chart', async () =>
    installRelease(cluster, { chart: path.join(RELEASE_DIR, releaseFiles.chart) }),
  )
}
