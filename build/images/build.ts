// Builds both container images as OCI archives and prints their sizes: `node build/images/build.ts [amd64|arm64]`.
// Needs no registry. Fails if an image exceeds the size limit; skips images whose inputs are unchanged.
import { cp, mkdir, rm, stat } from 'node:fs/promises'
import path from 'node:path'
import { ensurePackages, imagePackages } from '../common/system-packages.ts'
import { checkoutFolder, imagesFolder } from '../common/paths.ts'
import { createProgress, type Progress, step, type Step } from '../common/progress.ts'
import packageDescription from '../../package.json' with { type: 'json' }
import { addKernels } from './native-kernels.ts'
import { copyOnnxRuntime, makeBase } from './base-layer.ts'
import { buildImage, withImageStore } from './buildah.ts'
import { bundleImages, bundlePath, images, type ImageName } from './bundle.ts'
import { toImageArchitecture, type Architecture } from './platform.ts'
import { copySharp } from './sharp.ts'

const maxImageBytes = 80_000_000

export function imageReference(image: ImageName): string {
  return `docker.io/tributary/${image}:${packageDescription.version}`
}

/** Path of the archive to pass to Cluster.loadImage. */
export function imageArchive(image: ImageName, architecture: Architecture): string {
  const machine = toImageArchitecture(process.arch)
  return path.join(imagesFolder, architecture === machine ? `${image}.tar` : `${image}-${architecture}.tar`)
}

export async function buildImages(architecture: Architecture, progress: Progress): Promise<void> {
  await ensurePackages(imagePackages, progress)
  await withImageStore(() =>
    step(progress, `images for linux/${architecture}`, (line) => buildAll(architecture, progress, line)),
  )
}

async function buildAll(architecture: Architecture, progress: Progress, line: Step): Promise<void> {
  const contexts = path.join(imagesFolder, `context-${architecture}`)
  try {
    await rm(contexts, { recursive: true, force: true })
    line.update('bundles')
    await bundleImages()
    line.update('base')
    const base = path.join(contexts, 'base')
    const root = path.join(base, `rootfs-${architecture}`)
    await makeBase(root, architecture)
    await copyOnnxRuntime(path.join(root, 'app', 'node_modules'), architecture)
    await addKernels(path.join(root, 'app'), architecture, progress)
    for (const image of images) {
      line.update(image)
      await buildOne(image, architecture, { base, context: path.join(contexts, image) })
    }
  } finally {
    await rm(contexts, { recursive: true, force: true })
  }
}

async function buildOne(
  image: ImageName,
  architecture: Architecture,
  dirs: { readonly base: string; readonly context: string },
): Promise<void> {
  await mkdir(path.dirname(dirs.context), { recursive: true })
  await cp(dirs.base, dirs.context, { recursive: true, preserveTimestamps: true })
  await cp(path.dirname(bundlePath(image)), dirs.context, { recursive: true })
  if (image === 'edge-agent') await copySharp(path.join(dirs.context, `sharp-${architecture}`), architecture)
  await buildImage({
    reference: imageReference(image),
    containerfile: path.join(checkoutFolder, image, 'Containerfile'),
    context: dirs.context,
    archive: imageArchive(image, architecture),
    platform: `linux/${architecture}`,
  })
  const { size } = await stat(imageArchive(image, architecture))
  if (size > maxImageBytes) {
    throw new Error(
      `image ${image} is ${formatMegabytes(size)} compressed; the limit is ${formatMegabytes(maxImageBytes)}`,
    )
  }
}

export function formatMegabytes(bytes: number): string {
  return `${(bytes / 1e6).toFixed(1)} MB`
}

if (import.meta.main) {
  const architecture = parseArchitecture(process.argv[2])
  const progress = createProgress()
  await buildImages(architecture, progress)
  for (const image of images) {
    const archive = imageArchive(image, architecture)
    const { size } = await stat(archive)
    process.stdout.write(
      `${imageReference(image)} linux/${architecture} ${formatMegabytes(size)} compressed: ${archive}\n`,
    )
  }
}

function parseArchitecture(name: string | undefined): Architecture {
  if (name === undefined) return toImageArchitecture(process.arch)
  if (name === 'amd64' || name === 'arm64') return name
  throw new Error(`unknown architecture "${name}": expected amd64 or arm64`)
}
