// Builds the npm package. It contains the CLI, the examples, tributary-fl and the native code for both architectures.
import { cp, rm, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { checkoutFolder } from '../common/paths.ts'
import { type Progress, step } from '../common/progress.ts'
import { run } from '../common/run.ts'
import { addKernels, NoCrossCompilerError } from '../images/native-kernels.ts'
import { copyOnnxRuntime } from '../images/base-layer.ts'
import { formatMegabytes } from '../images/build.ts'
import { bundleCli } from '../images/bundle.ts'
import { copyDecoders } from '../images/decoders.ts'
import packageDescription from '../../package.json' with { type: 'json' }

const MAX_PACKAGE_BYTES = 50_000_000
/** Compression takes minutes on a small or busy machine. */
const PACK_TIMEOUT_MS = 15 * 60_000

/** Builds the tarball in `folder` and returns its path. */
export async function buildNpmPackage(folder: string, progress: Progress): Promise<string> {
  return await step(progress, 'npm package', () => pack(folder, progress))
}

async function pack(folder: string, progress: Progress): Promise<string> {
  const staged = path.join(folder, 'package')
  try {
    await rm(staged, { recursive: true, force: true })
    await stagePackage(staged, progress)
    // npm keeps the modes, which depend on the umask.
    await run('chmod', ['-R', 'u=rwX,go=rX', staged])
    const name = await run('npm', ['pack', '--silent', staged, `--pack-destination=${folder}`], {
      timeoutMs: PACK_TIMEOUT_MS,
    })
    const tarball = path.join(folder, name.trim())
    const { size } = await stat(tarball)
    if (size > MAX_PACKAGE_BYTES) {
      throw new Error(
        `${tarball} is ${formatMegabytes(size)}; the limit is ${formatMegabytes(MAX_PACKAGE_BYTES)}`,
      )
    }
    return tarball
  } finally {
    await rm(staged, { recursive: true, force: true })
  }
}

async function stagePackage(staged: string, progress: Progress): Promise<void> {
  // bin/tributary.mjs loads the bundle from this directory.
  const program = path.join(staged, 'program')
  await bundleCli(program)
  // Users install tributary-fl from this path, which an installation from git has too.
  await cp(path.join(program, 'python'), path.join(staged, 'python'), { recursive: true })
  for (const architecture of ['amd64', 'arm64'] as const) {
    await copyOnnxRuntime(path.join(program, 'node_modules'), architecture)
    await addKernels(program, architecture, progress).catch((error: unknown) => {
      // Most users build the package for their own machine. A release has failed on its images before it gets here.
      if (!(error instanceof NoCrossCompilerError)) throw error
      progress.note(`On ${architecture}, this package will use slower TypeScript kernels: ${error.message}.`)
    })
  }
  // The native builds for both architectures would add 18 MB.
  await copyDecoders(program, 'wasm')
  for (const file of ['bin/tributary.mjs', 'bin/kubectl-complete.mjs', 'LICENSE', 'README.md']) {
    await cp(path.join(checkoutFolder, file), path.join(staged, file))
  }
  const { name, version, description, license, type, engines, bin } = packageDescription
  const manifest = { name, version, description, license, type, engines, bin }
  await writeFile(path.join(staged, 'package.json'), `${JSON.stringify(manifest, undefined, 2)}\n`)
}
