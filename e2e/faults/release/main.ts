/* `make faults T=e2e/faults/release`: checks that the release is reproducible, then installs it without a registry. */
import { readFile, rm } from 'node:fs/promises'
import path from 'node:path'
import { row, type Row } from '#build/report/rows.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { checkoutFolder } from '#build/common/paths.ts'
import { type Progress, step } from '#build/common/progress.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { imageArchive } from '#build/images/build.ts'
import { images } from '#build/images/bundle.ts'
import { toImageArchitecture } from '#build/images/platform.ts'
import { installRelease } from '#e2e/product/install.ts'
import { scanImageBinaries } from '#build/release/elf-architecture.ts'
import { buildRelease, releaseFiles } from '#build/release/release.ts'
import { trainAndServe } from '../installed-release.ts'
import { runOnCluster } from '../on-cluster.ts'

const ROUNDS = 5
const RELEASE_DIR = path.join(checkoutFolder, 'dist', 'release')
const TOPOLOGY = { ...defaultTopology, nodes: defaultTopology.nodes.slice(0, 3) }

const rows: Row[] = []

await runOnCluster(
  { name: 'release', topology: TOPOLOGY },
  async (cluster) => ({ rows: [...rows, ...(await trainAndServe(cluster, 'release', ROUNDS))] }),
  async (cluster, progress) => {
    rows.push(await checkReproducible(progress), await checkArm64Images())
    await install(cluster, progress)
  },
)

async function checkReproducible(progress: Progress): Promise<Row> {
  const sums: string[][] = []
  for (const _ of [1, 2]) {
    for (const architecture of ['amd64', 'arm64'] as const)
      for (const image of images) await rm(imageArchive(image, architecture), { force: true })
    await buildRelease(RELEASE_DIR, progress)
    sums.push((await readFile(path.join(RELEASE_DIR, releaseFiles.sums), 'utf8')).trimEnd().split('\n'))
  }
  const [first = [], second = []] = sums
  const differing = second.filter((line) => !first.includes(line))
  return row({
    name: 'files that differ between two builds of one commit',
    value: differing.length,
    goal: 0,
    direction: 'atMost',
    unit: 'files',
    note: `of ${second.length}`,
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
