// Builds the product's images for this machine. Within a test run the sources do not change, so its files build them once.
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { withLockWaiting } from '#build/common/lock.ts'
import type { Progress } from '#build/common/progress.ts'
import { buildImages } from '#build/images/build.ts'
import { toImageArchitecture } from '#build/images/platform.ts'
import { BUNDLES, IMAGES_BUILT } from '#util/process/testing/bundles.ts'

export async function ensureImages(progress: Progress): Promise<void> {
  const build = (): Promise<void> => buildImages(toImageArchitecture(process.arch), progress)
  const bundles = process.env[BUNDLES]
  if (bundles === undefined) {
    await build()
    return
  }
  const stamp = path.join(bundles, IMAGES_BUILT)
  await withLockWaiting(
    { file: `${stamp}.lock`, what: 'building images', limitMs: 30 * 60_000 },
    async () => {
      if (existsSync(stamp)) return
      await build()
      await writeFile(stamp, '')
    },
  )
}
