// Decides which part of an OCI artifact is the model. It never guesses among several.
import * as z from 'zod'
import { formatList } from '#util/text/shorten.ts'
import { SourceError } from './source.ts'

const Descriptor = z.object({
  mediaType: z.string().default(''),
  digest: z.string().regex(/^sha256:[0-9a-f]{64}$/),
  annotations: z.record(z.string(), z.string()).nullish(),
})
type Descriptor = z.output<typeof Descriptor>

const Manifest = z.object({
  config: z.object({ mediaType: z.string() }).optional(),
  layers: z.array(Descriptor).nullish(),
  manifests: z.array(Descriptor).nullish(),
})

/** The digest of the model's blob, or of the only manifest in an index. */
export type Selection = { readonly layer: string } | { readonly manifest: string }

const IMAGE_CONFIG = /^application\/vnd\.(oci\.image\.config|docker\.container\.image)\.v1\+json$/
const MODEL_PACK_WEIGHTS = /^application\/vnd\.(cncf|cnai)\.model\.weight\.v1\./
const REMEDY = 'push the model as a single file: oras push HOST/REPOSITORY:TAG model.onnx'
const MAX_LISTED = 5

export function selectModel(bytes: Uint8Array): Selection {
  const { config, layers, manifests } = parseManifest(bytes)
  if (manifests) return { manifest: selectManifest(manifests) }
  const all = layers ?? []
  const hasImageTypes = IMAGE_CONFIG.test(config?.mediaType ?? '')
  if (hasImageTypes && all.every((layer) => getName(layer) === undefined))
    throw unsupported(`it is a container image, not a model; ${REMEDY}`)
  const [file, ...others] = listModelFiles(all, hasImageTypes)
  if (!file) throw unsupported(`the artifact has no file; ${REMEDY}`)
  if (others.length > 0)
    throw unsupported(
      `the artifact has ${others.length + 1} files (${list([file, ...others], getName)}); ${REMEDY}`,
    )
  if (isEnvelope(file))
    throw unsupported("it is an export's pointer or signature; name a version's tag, such as v3")
  if (isArchive(file)) throw unsupported(`its layer ${list([file], getName)} is an archive; ${REMEDY}`)
  return { layer: file.digest }
}

function parseManifest(bytes: Uint8Array): z.output<typeof Manifest> {
  try {
    return Manifest.parse(JSON.parse(Buffer.from(bytes).toString()))
  } catch {
    // A proxy's error page is the likely cause, so this is worth a retry.
    throw new SourceError('DownloadFailed', 'the response is not an OCI manifest with sha256 digests')
  }
}

function selectManifest(manifests: readonly Descriptor[]): string {
  const real = manifests.filter(({ annotations }) => annotations?.['vnd.docker.reference.type'] === undefined)
  const [digest, ...others] = new Set(real.map((manifest) => manifest.digest))
  if (digest !== undefined && others.length === 0) return digest
  const found = `it is an index of ${real.length} manifests, as a multi-platform container image is`
  throw unsupported(`${found}; if one is a model, name it by @DIGEST (${list(real, () => undefined)})`)
}

/** A ModelPack marks its weights. In an export, model.tflite is a second form that model.onnx can reproduce. */
function listModelFiles(layers: readonly Descriptor[], hasImageTypes: boolean): readonly Descriptor[] {
  const weights = layers.filter(({ mediaType }) => MODEL_PACK_WEIGHTS.test(mediaType))
  const files =
    weights.length > 0 ? weights : layers.filter(({ mediaType }) => !mediaType.includes('vnd.oci.empty.'))
  if (weights.length === 0 && !hasImageTypes) return files
  const hasOnnx = files.some((layer) => getName(layer) === 'model.onnx')
  return files.filter((layer) => !hasOnnx || getName(layer) !== 'model.tflite')
}

function isEnvelope(file: Descriptor): boolean {
  return file.mediaType.includes('vnd.dsse.envelope') || getName(file)?.endsWith('.dsse.json') === true
}

/** oras labels a plain file as a tar layer, so only its annotation for directories counts. */
function isArchive({ mediaType, annotations }: Descriptor): boolean {
  if (MODEL_PACK_WEIGHTS.test(mediaType)) return !mediaType.endsWith('.raw')
  return annotations?.['io.deis.oras.content.unpack'] === 'true' || /[+.](gzip|zstd)$/.test(mediaType)
}

function getName({ annotations }: Descriptor): string | undefined {
  return annotations?.['org.opencontainers.image.title'] ?? annotations?.['org.cncf.model.filepath']
}

function list(
  descriptors: readonly Descriptor[],
  name: (descriptor: Descriptor) => string | undefined,
): string {
  const names = descriptors.map((each) => JSON.stringify(name(each)?.slice(0, 100) ?? each.digest))
  return formatList(names, MAX_LISTED, '...')
}

function unsupported(message: string): SourceError {
  return new SourceError('ArtifactUnsupported', message, { isPermanent: true })
}
