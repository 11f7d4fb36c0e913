// Builds both container images as OCI archives and prints their sizes: `node build/images/build.ts [amd64|arm64]`.
// Needs no registry. Fails if an image exceeds the size limit.
import { cp, rm, stat } from 'node:fs/promises'
import path from 'node:path'
import { imagesFolder } from '../common/paths.ts'
import { createProgress, type Progress, step, type Step } from '../common/progress.ts'
import packageDescription from '../../package.json' with { type: 'json' }
import { addKernels } from './native-kernels.ts'
import { copyOnnxRuntime, makeBase } from './base-layer.ts'
import { bundleImages, bundlePath, images, type ImageName } from './bundle.ts'
import { type Image, type Layer, layerFile, packLayer, withImageLock, writeImage } from './oci.ts'
import { toImageArchitecture, type Architecture } from './platform.ts'
import { copyDecoders } from './decoders.ts'

const maxImageBytes = 85_000_000

const CONFIG: Image['config'] = {
  User: '65532:65532',
  // ONNX Runtime sends telemetry by default.
  Env: ['NODE_ENV=production', 'ORT_DISABLE_TELEMETRY=1'],
  Entrypoint: ['/usr/local/bin/node', '/app/main.mjs'],
  WorkingDir: '/app',
}

/** No name under .invalid resolves (RFC 6761), so a node without the archive cannot pull a stranger's image. */
export function imageReference(image: ImageName): string {
  return `tributary.invalid/${image}:${packageDescription.version}`
}

/** Path of the archive to pass to Cluster.loadImage. */
export function imageArchive(image: ImageName, architecture: Architecture): string {
  const machine = toImageArchitecture(process.arch)
  return path.join(imagesFolder, architecture === machine ? `${image}.tar` : `${image}-${architecture}.tar`)
}

export async function buildImages(architecture: Architecture, progress: Progress): Promise<void> {
  await withImageLock(() =>
    step(progress, `images for linux/${architecture}`, (line) => buildAll(architecture, progress, line)),
  )
}

async function buildAll(architecture: Architecture, progress: Progress, line: Step): Promise<void> {
  const staged = path.join(imagesFolder, 'staged')
  const buildLayer = async (name: string, fill: (root: string) => Promise<void>): Promise<Layer> => {
    line.update(name)
    try {
      await rm(staged, { recursive: true, force: true })
      await fill(staged)
      return await packLayer(staged, layerFile(`${name}-${architecture}`))
    } finally {
      await rm(staged, { recursive: true, force: true })
    }
  }
  line.update('bundles')
  await bundleImages()
  // Both images have this layer, so a node that runs both stores it once.
  const base = await buildLayer('base', async (root) => {
    await makeBase(root, architecture)
    await copyOnnxRuntime(path.join(root, 'app', 'node_modules'), architecture)
    await addKernels(path.join(root, 'app'), architecture, progress)
  })
  const sharp = await buildLayer('sharp', (root) => copyDecoders(path.join(root, 'app'), architecture))
  for (const image of images) {
    const bundle = path.dirname(bundlePath(image))
    const program = await buildLayer(image, (root) => cp(bundle, path.join(root, 'app'), { recursive: true }))
    await buildOne(image, architecture, image === 'edge-agent' ? [base, sharp, program] : [base, program])
  }
}

async function buildOne(image: ImageName, architecture: Architecture, layers: Layer[]): Promise<void> {
  const reference = imageReference(image)
  await writeImage(imageArchive(image, architecture), { reference, architecture, layers, config: CONFIG })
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
