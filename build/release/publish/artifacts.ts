// Turns a release's files into OCI artifacts. The same files and registry always give the same digests.
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { parse, parseDocument } from 'yaml'
import { z } from 'zod'
import { bytesContent, type Content, fileContent, jsonContent } from '#federation/storage/content.ts'
import { IMAGE_INDEX, IMAGE_MANIFEST } from '#federation/storage/oci/repository.ts'
import { run } from '../../common/run.ts'
import type { ImageName } from '../../images/bundle.ts'
import { architectures, packChart, releaseFiles } from '../release.ts'

export interface Artifact {
  /** The repository's path under the registry's prefix. */
  readonly name: string
  readonly blobs: readonly Content[]
  /** The image manifests that `root` lists, if it is an index. */
  readonly children: readonly Content[]
  /** The manifest or index that gets the tag. */
  readonly root: Content
  readonly mediaType: string
}

const HELM_CONFIG = 'application/vnd.cncf.helm.config.v1+json'
const HELM_CHART = 'application/vnd.cncf.helm.chart.content.v1.tar+gzip'
const VALUE_NAMES: Readonly<Record<ImageName, string>> = { operator: 'operator', 'edge-agent': 'edgeAgent' }

const Descriptor = z.object({ digest: z.string().regex(/^sha256:[0-9a-f]{64}$/), size: z.int() })
const Index = z.object({ manifests: z.tuple([Descriptor]) })
const Manifest = z.object({ config: Descriptor, layers: z.array(Descriptor) })

/** The artifact reads its blobs from `scratch`, which must outlive it. */
export async function readImage(release: string, image: ImageName, scratch: string): Promise<Artifact> {
  const blobs: Content[] = []
  const children: Content[] = []
  const manifests: object[] = []
  for (const architecture of architectures) {
    const dir = await extract(path.join(release, releaseFiles.image(image, architecture)), scratch)
    const locate = (digest: string): string => path.join(dir, 'blobs', digest.replace(':', '/'))
    const index = Index.parse(JSON.parse(await readFile(path.join(dir, 'index.json'), 'utf8')))
    const bytes = await readFile(locate(index.manifests[0].digest))
    const { config, layers } = Manifest.parse(JSON.parse(bytes.toString()))
    blobs.push(...[config, ...layers].map((blob) => fileContent(locate(blob.digest), blob)))
    const manifest = bytesContent(bytes)
    children.push(manifest)
    manifests.push({ ...describe(IMAGE_MANIFEST, manifest), platform: { architecture, os: 'linux' } })
  }
  const root = jsonContent({ schemaVersion: 2, mediaType: IMAGE_INDEX, manifests })
  return { name: image, blobs, children, root, mediaType: IMAGE_INDEX }
}

/** The chart's default images are those under `registry`. Digests stay unset, as they would override a user's tag. */
export async function readChart(release: string, registry: string, scratch: string): Promise<Artifact> {
  const dir = await extract(path.join(release, releaseFiles.chart), scratch)
  const valuesFile = path.join(dir, 'tributary/values.yaml')
  const values = parseDocument(await readFile(valuesFile, 'utf8'))
  for (const [image, key] of Object.entries(VALUE_NAMES))
    values.setIn(['image', key, 'repository'], `${registry}/${image}`)
  await writeFile(valuesFile, values.toString({ lineWidth: 0 }))
  const packed = path.join(dir, releaseFiles.chart)
  await packChart(packed, dir)
  const chart = bytesContent(await readFile(packed))
  const config = jsonContent(parse(await readFile(path.join(dir, 'tributary/Chart.yaml'), 'utf8')))
  const root = jsonContent({
    schemaVersion: 2,
    mediaType: IMAGE_MANIFEST,
    config: describe(HELM_CONFIG, config),
    layers: [describe(HELM_CHART, chart)],
  })
  return { name: 'charts/tributary', blobs: [config, chart], children: [], root, mediaType: IMAGE_MANIFEST }
}

function describe(mediaType: string, { digest, size }: Content): object {
  return { mediaType, digest, size }
}

async function extract(archive: string, scratch: string): Promise<string> {
  const dir = path.join(scratch, path.basename(archive))
  await mkdir(dir)
  await run('tar', ['--extract', `--file=${archive}`, `--directory=${dir}`])
  return dir
}
