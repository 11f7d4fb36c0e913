// Builds all release artifacts. The same commit, compiler and Debian packages give byte-identical output.
import { copyFile, mkdir, readFile, readdir, rename, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { computeFileDigest, digestHex } from '#util/digest.ts'
import { checkoutFolder } from '../common/paths.ts'
import type { Progress } from '../common/progress.ts'
import { run } from '../common/run.ts'
import { writeTarGz } from '../common/tar.ts'
import { buildImages, imageArchive, imageReference } from '../images/build.ts'
import { images, type ImageName } from '../images/bundle.ts'
import type { Architecture } from '../images/platform.ts'
import packageDescription from '../../package.json' with { type: 'json' }
import { buildArchive } from './archive/archive.ts'
import { writeK3sBundles } from './k3s.ts'
import { validateReleaseUrl, writeKrewManifest } from './krew.ts'
import { generateSbom, type Commit } from './sbom.ts'
import { buildNpmPackage } from './npm-package.ts'

const { version } = packageDescription
export const architectures = ['amd64', 'arm64'] as const

export const releaseFiles = {
  chart: `tributary-chart-${version}.tgz`,
  siteChart: `tributary-site-chart-${version}.tgz`,
  definitions: 'crds.yaml',
  image: (image: ImageName, architecture: Architecture) => `${image}-${version}-${architecture}.tar`,
  images: 'images.txt',
  tool: `tributary-npm-${version}.tgz`,
  materials: 'sbom.cdx.json',
  sums: 'SHA256SUMS',
} as const

/** Replaces the contents of `folder`. `url` is where its files will be downloaded from. */
export async function buildRelease(folder: string, progress: Progress, url = ''): Promise<void> {
  validateReleaseUrl(url)
  const commit = await readCleanCommit()
  await rm(folder, { recursive: true, force: true })
  await mkdir(folder, { recursive: true })
  const into = (name: string): string => path.join(folder, name)
  const chart = into(releaseFiles.chart)
  await packChart(chart)
  await writeTarGz(
    into(releaseFiles.siteChart),
    path.join(checkoutFolder, 'charts/tributary-site'),
    'tributary-site',
  )
  const archives = new Map<Architecture, string>()
  for (const architecture of architectures) {
    await buildImages(architecture, progress)
    archives.set(architecture, await buildArchive(folder, architecture, progress))
    await writeK3sBundles({ folder, architecture, chart, mtime: new Date(commit.time) })
    for (const image of images) {
      await copyFile(imageArchive(image, architecture), into(releaseFiles.image(image, architecture)))
    }
  }
  await writeKrewManifest(folder, archives, url)
  await writeFile(into(releaseFiles.images), images.map((image) => `${imageReference(image)}\n`).join(''))
  await rename(await buildNpmPackage(folder, progress), into(releaseFiles.tool))
  await writeFile(into(releaseFiles.definitions), await concatenateCrds())
  await writeFile(into(releaseFiles.materials), await generateSbom(commit))
  await writeFile(into(releaseFiles.sums), await computeChecksums(folder))
}

async function readCleanCommit(): Promise<Commit> {
  // In a container, the checkout often belongs to another user. This process already runs its code.
  const git = async (...args: string[]): Promise<string> =>
    run('git', ['-c', `safe.directory=${checkoutFolder}`, ...args], { cwd: checkoutFolder })
  const changed = await git('status', '--porcelain', '--untracked-files=no')
  if (changed !== '')
    throw new Error(
      `a release requires a clean working tree; these files have uncommitted changes:\n${changed}`,
    )
  const [id = '', seconds] = (await git('show', '--no-patch', '--format=%H %ct', 'HEAD')).trim().split(' ')
  return { id, time: new Date(Number(seconds) * 1000).toISOString() }
}

/** Equivalent to `helm package`, but reproducible: Helm writes timestamps into the archive. */
export async function packChart(file: string, parent = path.join(checkoutFolder, 'charts')): Promise<void> {
  await writeTarGz(file, path.join(parent, 'tributary'), 'tributary')
}

async function concatenateCrds(): Promise<string> {
  const folder = path.join(checkoutFolder, 'crds', 'yaml')
  const texts = (await readdir(folder)).sort().map((name) => readFile(path.join(folder, name), 'utf8'))
  return (await Promise.all(texts)).join('---\n')
}

/** Returns checksums in the format of `sha256sum --check`. */
async function computeChecksums(folder: string): Promise<string> {
  const lines: string[] = []
  for (const name of (await readdir(folder)).sort()) {
    lines.push(`${digestHex(await computeFileDigest(path.join(folder, name)))}  ${name}\n`)
  }
  return lines.join('')
}
