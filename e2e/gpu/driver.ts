// Extracts SwiftShader and the Vulkan loader from Debian's Chromium package without installing it.
import { existsSync } from 'node:fs'
import { copyFile, mkdir, rename } from 'node:fs/promises'
import path from 'node:path'
import { ensureUnpackedPackage } from '#build/common/unpack-package.ts'
import { withLockWaiting } from '#build/common/lock.ts'
import { DRIVER_FILES, DRIVER_FOLDER } from './environment.ts'

export async function ensureSoftwareGpu(): Promise<void> {
  const lock = { file: `${DRIVER_FOLDER}.lock`, what: 'unpacking SwiftShader', limitMs: 10 * 60_000 }
  await withLockWaiting(lock, async () => {
    if (existsSync(DRIVER_FOLDER)) return
    const chromium = path.join(await ensureUnpackedPackage('chromium-common'), 'usr/lib/chromium')
    const tempDir = `${DRIVER_FOLDER}.new`
    await mkdir(tempDir, { recursive: true })
    for (const file of [...DRIVER_FILES, 'libvulkan.so.1'])
      await copyFile(path.join(chromium, file), path.join(tempDir, file))
    await rename(tempDir, DRIVER_FOLDER)
  })
}
