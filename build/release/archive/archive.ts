// Builds the archive for devices without Kubernetes. It runs from any directory and needs only glibc and a shell.
import { globSync } from 'node:fs'
import { chmod, mkdtempDisposable, writeFile } from 'node:fs/promises'
import path from 'node:path'
import packageDescription from '../../../package.json' with { type: 'json' }
import { type Progress, step } from '../../common/progress.ts'
import { writeTarGz } from '../../common/tar.ts'
import { copyOnnxRuntime, ensureNodeBinary, unpackBasePackages } from '../../images/base-layer.ts'
import { bundleCli } from '../../images/bundle.ts'
import { addKernels } from '../../images/native-kernels.ts'
import { copyInto } from '../../images/npm-modules.ts'
import { type Architecture, toNodeArchitecture } from '../../images/platform.ts'
import { copyDecoders } from '../../images/decoders.ts'
import { writeLicenses } from './licenses.ts'
import { measureRequirements } from './requirements.ts'

/** Small root file systems often lack GCC's runtime libraries, which Node.js needs. */
const GCC_LIBRARIES = ['libstdc++.so.6', 'libgcc_s.so.1', 'libatomic.so.1']
const UNITS = ['tributary-serve.service', 'tributary-site.service']

function getArchiveName(architecture: Architecture): string {
  return `tributary-${packageDescription.version}-linux-${toNodeArchitecture(architecture)}.tar.gz`
}

/** Builds the archive in `folder` and returns its path. Its only top-level directory is `tributary`. */
export async function buildArchive(
  folder: string,
  architecture: Architecture,
  progress: Progress,
): Promise<string> {
  const archive = path.join(folder, getArchiveName(architecture))
  await using staged = await mkdtempDisposable(path.join(folder, 'archive-'))
  await step(progress, path.basename(archive), async () => {
    await stageArchive(path.join(staged.path, 'tributary'), architecture, progress)
    await writeTarGz(archive, staged.path)
  })
  return archive
}

/** Writes the archive's contents to `root`. */
export async function stageArchive(
  root: string,
  architecture: Architecture,
  progress: Progress,
): Promise<void> {
  const into = (...parts: string[]): string => path.join(root, ...parts)
  const program = into('program')
  await bundleCli(program)
  await copyOnnxRuntime(path.join(program, 'node_modules'), architecture)
  await copyDecoders(program, architecture)
  await addKernels(program, architecture, progress)
  await copyInto(await ensureNodeBinary(architecture), into('libexec/node'))
  await copyInto(path.join(import.meta.dirname, 'tributary.sh'), into('bin/tributary'))
  for (const file of ['libexec/node', 'bin/tributary']) await chmod(into(file), 0o755)
  const { files: cwd } = await unpackBasePackages(architecture)
  for (const file of globSync(
    GCC_LIBRARIES.map((name) => `{usr/,}lib/*/${name}`),
    { cwd },
  ))
    await copyInto(path.join(cwd, file), into('lib', path.basename(file)))
  for (const unit of UNITS) await copyInto(path.join(import.meta.dirname, unit), into('share', unit))
  await writeLicenses(into('share/licenses'))
  const { glibc, libraries } = await measureRequirements(root)
  await writeFile(into('share/requirements.txt'), `glibc ${glibc} or newer: ${libraries.join(' ')}\n`)
}
