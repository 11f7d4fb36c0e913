// Installs the released version on a cluster, with images and chart built from that release's sources.
import { existsSync } from 'node:fs'
import path from 'node:path'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { type Progress, step } from '#build/common/progress.ts'
import { run } from '#build/common/run.ts'
import { installAllPackages } from '#e2e/compatibility/packages.ts'
import {
  FIRST_RELEASE,
  LAST_RELEASE,
  type Release,
  ensureSources,
  findPath,
} from '#e2e/compatibility/release.ts'
import { images } from '#build/images/bundle.ts'
import { installRelease } from '#e2e/product/install.ts'
import { imagesUp } from '#e2e/product/up.ts'

/** The image tag that the release's build uses. Its images are retagged so they differ from the current ones. */
const BUILD_TAG = 'dev'
const RELEASED_TAG = `release-${FIRST_RELEASE}`

const BUILD_TIMEOUT_MS = 20 * 60_000

/** Also loads the current images, for the later upgrade. */
export async function installReleased(cluster: Cluster, progress: Progress): Promise<void> {
  const chart = await loadRelease(cluster, progress, FIRST_RELEASE)
  for (const image of images) await retagImage(cluster, `docker.io/tributary/${image}`)
  await imagesUp(cluster, progress)
  await step(progress, `helm install: release ${FIRST_RELEASE}`, async () => {
    await installRelease(cluster, { chart, tag: RELEASED_TAG })
  })
}

/** Builds the release's images once and loads them onto the nodes. Returns the directory of its chart. */
export async function loadRelease(
  cluster: Cluster,
  progress: Progress,
  release: Release = LAST_RELEASE,
): Promise<string> {
  const sources = await ensureSources(release)
  const archives = images.map((image) => path.join(sources, '.tributary', 'images', `${image}.tar`))
  await step(progress, `images of release ${release}`, async () => {
    if (!archives.every((archive) => existsSync(archive))) {
      // The images contain Node.js and the kernels, whose packages are development dependencies.
      await installAllPackages(sources)
      const script = findPath(sources, 'build/images/build.ts', 'e2e/images/build.ts')
      await run(process.execPath, [script], { cwd: sources, timeoutMs: BUILD_TIMEOUT_MS })
    }
    for (const archive of archives) await cluster.loadImage(archive)
  })
  return path.join(sources, 'charts', 'tributary')
}

async function retagImage(cluster: Cluster, repository: string): Promise<void> {
  const tag = ['ctr', '--namespace', 'k8s.io', 'images', 'tag', '--force']
  for (const { name } of cluster.nodes) {
    await cluster.execOnNode(name, [...tag, `${repository}:${BUILD_TAG}`, `${repository}:${RELEASED_TAG}`])
  }
}
