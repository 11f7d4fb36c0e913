// Packages a version as an OCI artifact in the CNCF ModelPack format, so `oras pull` yields the model file. The signed
// manifest is attached as a referrer, so tools that copy the artifact can find the manifest too.
import { MANIFEST_PAYLOAD_TYPE } from '#federation/artifact/manifest.ts'
import { getModelFileName } from '#federation/artifact/model-format.ts'
import { POINTER_PAYLOAD_TYPE } from '#federation/artifact/pointer.ts'
import type { BlobReference } from '#federation/coordinator/store/blobs.ts'
import { bytesContent, type Content, jsonContent } from '#federation/storage/content.ts'
import { POINTER_FILE, SIGNED_MANIFEST_FILE, TFLITE_FILE } from '#federation/storage/export-layout.ts'
import { IMAGE_MANIFEST } from '#federation/storage/oci/repository.ts'
import type { ExportedVersion } from './exported-version.ts'

const MODEL = 'application/vnd.cncf.model.manifest.v1+json'
const CONFIG = 'application/vnd.cncf.model.config.v1+json'
const WEIGHTS = 'application/vnd.cncf.model.weight.v1.raw'
const ENVELOPE = 'application/vnd.dsse.envelope.v1+json'
const EMPTY = 'application/vnd.oci.empty.v1+json'
const IMAGE_CONFIG = 'application/vnd.oci.image.config.v1+json'
const IMAGE_LAYER = 'application/vnd.oci.image.layer.v1.tar'

const TITLE = 'org.opencontainers.image.title'

/** Some registries, such as GitLab's, accept only media types that they know. All know those of a container image. */
export type MediaTypes = 'artifact' | 'image'

export interface Artifact {
  readonly manifest: Content
  /** The blobs that the manifest references. They must be pushed before the manifest. */
  readonly blobs: readonly Content[]
}

export interface Descriptor extends BlobReference {
  readonly mediaType: string
  readonly artifactType?: string
  readonly annotations?: Readonly<Record<string, string>>
}

interface ManifestFields {
  readonly artifactType: string
  readonly config: { readonly content: Content; readonly mediaType: string }
  /** The layers' blobs. */
  readonly contents: readonly Content[]
  readonly layers: readonly Descriptor[]
  readonly subject?: Descriptor
  readonly annotations?: Readonly<Record<string, string>>
}

export function buildModelArtifact(exported: ExportedVersion, types: MediaTypes): Artifact {
  const { name, version, createdMs, model, tflite, format = 'onnx' } = exported
  const files = [
    { file: getModelFileName(exported), content: model },
    ...(tflite ? [{ file: TFLITE_FILE, content: tflite }] : []),
  ]
  const created = new Date(createdMs).toISOString()
  const config = jsonContent({
    descriptor: { createdAt: created, name, version: `v${version}` },
    config: { format },
    modelfs: { type: 'layers', diffIds: files.map(({ content }) => content.digest) },
  })
  return buildArtifact(types, {
    artifactType: MODEL,
    config: { content: config, mediaType: CONFIG },
    contents: files.map(({ content }) => content),
    layers: files.map(({ file, content }) => ({
      ...toDescriptor(content, WEIGHTS),
      annotations: { [TITLE]: file, 'org.cncf.model.filepath': file },
    })),
    annotations: {
      'org.opencontainers.image.created': created,
      'org.opencontainers.image.version': `v${version}`,
    },
  })
}

export function buildSignatureArtifact(
  { manifest: signed }: ExportedVersion,
  subject: BlobReference,
  types: MediaTypes,
): Artifact {
  return buildArtifact(types, {
    artifactType: MANIFEST_PAYLOAD_TYPE,
    config: { content: jsonContent({}), mediaType: EMPTY },
    contents: [signed],
    layers: [{ ...toDescriptor(signed, ENVELOPE), annotations: { [TITLE]: SIGNED_MANIFEST_FILE } }],
    subject: toDescriptor(subject, IMAGE_MANIFEST),
  })
}

export function buildPointerArtifact(envelope: Buffer, types: MediaTypes): Artifact {
  const pointer = bytesContent(envelope)
  const embedded = { data: envelope.toString('base64'), annotations: { [TITLE]: POINTER_FILE } }
  return buildArtifact(types, {
    artifactType: POINTER_PAYLOAD_TYPE,
    config: { content: jsonContent({}), mediaType: EMPTY },
    contents: [pointer],
    layers: [{ ...toDescriptor(pointer, ENVELOPE), ...embedded }],
  })
}

export function toReferrerEntry({ manifest }: Artifact, types: MediaTypes): Descriptor {
  // The specification takes the type of a manifest without artifactType from its config.
  const artifactType = types === 'image' ? IMAGE_CONFIG : MANIFEST_PAYLOAD_TYPE
  return { ...toDescriptor(manifest, IMAGE_MANIFEST), artifactType }
}

function buildArtifact(types: MediaTypes, given: ManifestFields): Artifact {
  const { contents, ...fields } = types === 'image' ? asImage(given) : given
  const config = toDescriptor(fields.config.content, fields.config.mediaType)
  const manifest = jsonContent({ schemaVersion: 2, mediaType: IMAGE_MANIFEST, ...fields, config })
  return { manifest, blobs: [...contents, fields.config.content] }
}

/** The image specification requires these fields of a config, and some registries check them. */
function asImage({ artifactType: _type, ...fields }: ManifestFields): Omit<ManifestFields, 'artifactType'> {
  const rootfs = { type: 'layers', diff_ids: fields.layers.map(({ digest }) => digest) }
  const content = jsonContent({ architecture: 'unknown', os: 'unknown', rootfs })
  const layers = fields.layers.map((layer) => ({ ...layer, mediaType: IMAGE_LAYER }))
  return { ...fields, config: { content, mediaType: IMAGE_CONFIG }, layers }
}

function toDescriptor({ digest, size }: BlobReference, mediaType: string): Descriptor {
  return { mediaType, digest, size }
}
