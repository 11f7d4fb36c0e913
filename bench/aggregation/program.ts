// Builds ours.ts the way the images are built: one bundle, with the native kernels next to it.
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { bundle } from '#build/images/bundle.ts'
import { addonName, buildAddon } from '#kernels/native/build.ts'

/** Returns the path of the bundle. */
export async function buildOurProgram(dir: string): Promise<string> {
  const program = join(dir, 'ours.mjs')
  await bundle(join(import.meta.dirname, 'ours.ts'), program)
  await mkdir(join(dir, 'native'), { recursive: true })
  const architecture = process.arch === 'arm64' ? 'arm64' : 'x64'
  await buildAddon(['cc'], architecture, join(dir, 'native', addonName(architecture)))
  return program
}
