// Exports a version to NAMESPACE/NAME/N/model.onnx, the layout that Triton and OpenVINO Model Server read, or to
// model.safetensors. Creating the model file claims the version number: only the writer that succeeds may replace the
// files beside it. A manifest is written first, so a model never appears without one.
import { createHash } from 'node:crypto'
import { getModelFileName, isWeightsOnly, ModelFormat } from '#federation/artifact/model-format.ts'
import { bytesContent, type Content } from '#federation/storage/content.ts'
import { POINTER_FILE, SIGNED_MANIFEST_FILE, TFLITE_FILE } from '#federation/storage/export-layout.ts'
import { DIGEST_HEADER, type PutOptions, type S3Bucket } from '#federation/storage/s3/bucket.ts'
import { digestHex } from '#util/digest.ts'
import { type Destination, type ExportedVersion, ExportError } from './exported-version.ts'

interface Directory {
  readonly bucket: S3Bucket
  readonly prefix: string
  readonly signal: AbortSignal
}

/** Responses from a destination are buffered, up to a limit. */
const PART_BYTES = 4 * 1024 * 1024
const TAKEN_REMEDY = "delete the version's directory, or change the storageUri"

/** `directory` is the model's, and `address` the bucket's. */
export function bucketDestination(directory: Directory, address: string): Destination {
  const { bucket, prefix, signal } = directory
  return {
    putVersion: async (exported) => {
      await putVersion({ ...directory, prefix: `${prefix}/${exported.version}` }, exported)
      return `${address}/${prefix}/${exported.version}/${getModelFileName(exported)}`
    },
    readPointer: async () => {
      const object = await bucket.getObject(`${prefix}/${POINTER_FILE}`, signal)
      return object && { envelope: object.body, etag: object.headers.etag }
    },
    writePointer: async (envelope, previous) => {
      // A proxy that compresses the response weakens its ETag.
      const etag = previous?.etag?.replace(/^W\//, '')
      const unchanged = etag === undefined ? undefined : { etag }
      return put(directory, POINTER_FILE, bytesContent(envelope), previous ? unchanged : 'absent')
    },
  }
}

async function putVersion(directory: Directory, exported: ExportedVersion): Promise<void> {
  const { model, manifest, tflite } = exported
  const file = getModelFileName(exported)
  let existing = await getDigest(directory, file)
  if (existing === undefined) {
    const isFirst = (await getDigest(directory, SIGNED_MANIFEST_FILE)) === undefined
    if (!isFirst || !(await put(directory, SIGNED_MANIFEST_FILE, manifest, 'absent')))
      await assertNoOtherFormat(directory, exported)
    await put(directory, file, model, 'absent')
    existing = await getDigest(directory, file)
  }
  if (existing === undefined)
    throw new ExportError(
      'PublishFailed',
      `${file} is missing after its upload; another upload may be running`,
    )
  // A copy or restore of the bucket may have dropped the metadata. Uploading the same bytes again restores it.
  if (existing === '' && (await hasContent(directory, file, model))) await put(directory, file, model)
  else if (existing !== digestHex(model.digest))
    throw new ExportError('VersionTaken', `${file} already exists with different content: ${TAKEN_REMEDY}`)
  await putIfDifferent(directory, SIGNED_MANIFEST_FILE, manifest)
  if (tflite) await putIfDifferent(directory, TFLITE_FILE, tflite)
}

/** An earlier EdgeModel with this name may have had the other format. Its manifest must stay with its file. */
async function assertNoOtherFormat(directory: Directory, exported: ExportedVersion): Promise<void> {
  const other = getModelFileName(isWeightsOnly(exported) ? {} : { format: ModelFormat.value })
  if ((await getDigest(directory, other)) !== undefined)
    throw new ExportError('VersionTaken', `this version already exists as ${other}: ${TAKEN_REMEDY}`)
}

/** Returns undefined if the object does not exist, and an empty string if the hub did not write it. */
async function getDigest({ bucket, prefix, signal }: Directory, file: string): Promise<string | undefined> {
  const headers = await bucket.headObject(`${prefix}/${file}`, signal)
  return headers && String(headers[DIGEST_HEADER] ?? '')
}

async function hasContent(
  { bucket, prefix, signal }: Directory,
  file: string,
  content: Content,
): Promise<boolean> {
  const key = `${prefix}/${file}`
  if (Number((await bucket.headObject(key, signal))?.['content-length']) !== content.size) return false
  const hash = createHash('sha256')
  for (let start = 0; start < content.size; start += PART_BYTES) {
    const { body } = await bucket.openObject(
      key,
      { range: `bytes=${start}-${start + PART_BYTES - 1}` },
      signal,
    )
    for await (const chunk of body) hash.update(chunk as Buffer)
  }
  return hash.digest('hex') === digestHex(content.digest)
}

async function putIfDifferent(directory: Directory, file: string, content: Content): Promise<void> {
  if ((await getDigest(directory, file)) !== digestHex(content.digest)) await put(directory, file, content)
}

async function put(
  { bucket, prefix, signal }: Directory,
  file: string,
  content: Content,
  condition?: PutOptions['condition'],
): Promise<boolean> {
  const type = file.endsWith('.json') ? 'application/json' : 'application/octet-stream'
  return bucket.putObject(`${prefix}/${file}`, content, { type, condition, signal })
}
