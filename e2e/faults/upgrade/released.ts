// Prepares a cluster for the previous release, with images and a chart built from that release's sources.
import { existsSync } from 'node:fs'
import path from 'node:path'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { type Progress, step } from '#build/common/progress.ts'
import { run } from '#build/common/run.ts'
import { installAllPackages } from '#e2e/compatibility/packages.ts'
import { LAST_RELEASE, ensureSources } from '#e2e/compatibility/release.ts'
import { images } from '#build/images/bundle.ts'

const BUILD_TIMEOUT_MS = 20 * 60_000

/** Builds the release's images once and loads them onto the nodes. Returns the directory of its chart. */
export async function loadRelease(cluster: Cluster, progress: Progress): Promise<string> {
  const sources = await ensureSources(LAST_RELEASE)
  const archives = images.map((image) => path.join(sources, '.tributary', 'images', `${image}.tar`))
  await step(progress, `images of release ${LAST_RELEASE}`, async () => {
    if (!archives.every((archive) => existsSync(archive))) {
      // The images contain Node.js and the kernels, whose packages are development dependencies.
      await installAllPackages(sources)
      await run(process.execPath, ['build/images/build.ts'], { cwd: sources, timeoutMs: BUILD_TIMEOUT_MS })
    }
    for (const archive of archives) await cluster.loadImage(archive)
  })
  return path.join(sources, 'charts', 'tributary')
}
