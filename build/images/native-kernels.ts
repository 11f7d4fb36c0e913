// Compiles an image's native kernels, which are used by the hub's merge and by the training pods' optimizer.
import { copyFile, mkdir } from 'node:fs/promises'
import path from 'node:path'
import { checkoutFolder } from '../common/paths.ts'
import { ensurePackages } from '../common/system-packages.ts'
import type { Progress } from '../common/progress.ts'
import { addonName, buildAddon, ensureAddon } from '#kernels/native/build.ts'
import { toNodeArchitecture, type Architecture } from './platform.ts'

const crossCompilers: Readonly<Record<Architecture, { prefix: string; packages: readonly string[] }>> = {
  amd64: { prefix: 'x86_64-linux-gnu', packages: ['gcc-x86-64-linux-gnu', 'libc6-dev-amd64-cross'] },
  arm64: { prefix: 'aarch64-linux-gnu', packages: ['gcc-aarch64-linux-gnu', 'libc6-dev-arm64-cross'] },
}

/** Builds the add-on into `app`/native, where the bundle loads it from. */
export async function addKernels(app: string, architecture: Architecture, progress: Progress): Promise<void> {
  const target = toNodeArchitecture(architecture)
  const dir = path.join(app, 'native')
  await mkdir(dir, { recursive: true })
  const output = path.join(dir, addonName(target))
  if (process.arch === target) {
    await ensureAddon()
    await copyFile(path.join(checkoutFolder, 'kernels', 'native', addonName(target)), output)
  } else await buildAddon(await ensureCrossCompiler(architecture, progress), target, output)
}

async function ensureCrossCompiler(architecture: Architecture, progress: Progress): Promise<string> {
  const { prefix, packages } = crossCompilers[architecture]
  const files = [`/usr/bin/${prefix}-gcc`, `/usr/${prefix}/include/stdio.h`]
  const requirements = packages.map((name, index) => ({ file: files[index] ?? '', package: name }))
  await ensurePackages(requirements, progress)
  return `${prefix}-gcc`
}
