// Compiles an image's native kernels, which are used by the hub's merge and by the training pods' optimizer.
import { copyFile, mkdir } from 'node:fs/promises'
import path from 'node:path'
import { ensureCondaPackages } from '../common/conda.ts'
import { checkoutFolder } from '../common/paths.ts'
import type { Progress } from '../common/progress.ts'
import { tryRun } from '../common/run.ts'
import { addonName, buildAddon, type Compiler, ensureAddon } from '#kernels/native/build.ts'
import { toNodeArchitecture, type Architecture } from './platform.ts'

/** The sysroot's glibc is the oldest that Node.js supports, so the add-on loads wherever Node.js runs. */
const CONDA_ARM64_COMPILER = [
  'gcc_impl_linux-aarch64==15.2.0',
  'binutils_impl_linux-aarch64==2.45.1',
  'sysroot_linux-aarch64==2.28',
]
const SYSTEM_COMPILERS = { amd64: 'x86_64-linux-gnu-gcc', arm64: 'aarch64-linux-gnu-gcc' } as const

export class NoCrossCompilerError extends Error {
  constructor(architecture: Architecture) {
    const conda = architecture === 'arm64' ? 'a conda client such as micromamba, or ' : ''
    super(`the native kernels for ${architecture} need ${conda}${SYSTEM_COMPILERS[architecture]} on the PATH`)
  }
}

/** Builds the add-on into `app`/native, where the bundle loads it from. */
export async function addKernels(app: string, architecture: Architecture, progress: Progress): Promise<void> {
  const target = toNodeArchitecture(architecture)
  const dir = path.join(app, 'native')
  await mkdir(dir, { recursive: true })
  const output = path.join(dir, addonName(target))
  if (process.arch === target) {
    await ensureAddon()
    await copyFile(path.join(checkoutFolder, 'libraries/kernels/native', addonName(target)), output)
  } else await buildAddon(await ensureCrossCompiler(architecture, progress), target, output)
}

/** Prefers the pinned compiler, which goes into the user's cache. Installs nothing on the system. */
async function ensureCrossCompiler(architecture: Architecture, progress: Progress): Promise<Compiler> {
  const programs = architecture === 'arm64' && (await ensureCondaPackages(CONDA_ARM64_COMPILER, progress))
  // conda's own specs would write the cache's path into the add-on, as a library search path.
  if (programs) return [path.join(programs, 'aarch64-conda-linux-gnu-gcc'), '-specs=builtin.specs']
  const compiler = SYSTEM_COMPILERS[architecture]
  if ((await tryRun(compiler, ['--version'])) === undefined) throw new NoCrossCompilerError(architecture)
  return [compiler]
}
