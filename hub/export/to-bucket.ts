// Exports a version to NAMESPACE/NAME/N/model.onnx, the layout that Triton and OpenVINO Model Server read, or to
// model.safetensors. The signed manifest is uploaded first, so a model never appears without it. A different existing
// model is never overwritten.
import { AwsV4Signer } from 'aws4fetch'
import { getModelFileName, isWeightsOnly, ModelFormat } from '#federation/artifact/model-format.ts'
import { digestHex } from '#lib/digest.ts'
import type { HttpResponse, Send } from '#federation/storage/http/client.ts'
import { type Content, type ExportedVersion, ExportError } from './exported-version.ts'
import type { Bucket } from './credentials.ts'
import { SIGNED_MANIFEST_FILE } from './oci-artifact.ts'

export interface BucketContext {
  readonly bucket: Bucket
  readonly send: Send
  readonly signal: AbortSignal
  readonly now: () => number
}

/** Object metadata that holds the digest, because not every S3 server reports a checksum. */
const DIGEST_HEADER = 'x-amz-meta-sha256'
const TAKEN_REMEDY = 'delete the object, or change the storageUri'
const EMPTY_SHA256 = 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855'

/** `prefix` is the bucket name followed by the key prefix. */
export async function exportToBucket(
  context: BucketContext,
  prefix: string,
  exported: ExportedVersion,
): Promise<void> {
  const { model, manifest } = exported
  const file = getModelFileName(exported)
  const existing = await getObjectDigest(context, `${prefix}/${file}`)
  if (existing !== undefined && existing !== digestHex(model.digest))
    throw new ExportError('VersionTaken', `${file} already exists with different content: ${TAKEN_REMEDY}`)
  const signed = `${prefix}/${SIGNED_MANIFEST_FILE}`
  const signedDigest = await getObjectDigest(context, signed)
  if (signedDigest !== digestHex(manifest.digest)) {
    if (signedDigest !== undefined) await assertNoOtherFormat(context, prefix, exported)
    await putObject(context, signed, manifest, 'application/json')
  }
  if (existing === undefined) await putObject(context, `${prefix}/${file}`, model, 'application/octet-stream')
}

/** An earlier EdgeModel with this name may have had the other format. Its manifest must stay with its file. */
async function assertNoOtherFormat(
  context: BucketContext,
  prefix: string,
  exported: ExportedVersion,
): Promise<void> {
  const other = getModelFileName(isWeightsOnly(exported) ? {} : { format: ModelFormat.value })
  if ((await getObjectDigest(context, `${prefix}/${other}`)) !== undefined)
    throw new ExportError('VersionTaken', `this version already exists as ${other}: ${TAKEN_REMEDY}`)
}

/** Returns undefined if the object does not exist, and an empty string if the hub did not write it. */
async function getObjectDigest(context: BucketContext, path: string): Promise<string | undefined> {
  const response = await request(context, { method: 'HEAD', path })
  if (response.status === 404) return undefined
  if (response.status !== 200) throw toError('HEAD', response)
  return String(response.headers[DIGEST_HEADER] ?? '')
}

async function putObject(
  context: BucketContext,
  path: string,
  content: Content,
  type: string,
): Promise<void> {
  const headers = {
    'content-type': type,
    'content-length': String(content.size),
    'x-amz-content-sha256': digestHex(content.digest),
    [DIGEST_HEADER]: digestHex(content.digest),
  }
  const response = await request(context, { method: 'PUT', path, headers, body: content.write })
  if (response.status !== 200) throw toError('PUT', response)
}

interface Request {
  readonly method: 'HEAD' | 'PUT'
  readonly path: string
  readonly headers?: Record<string, string>
  readonly body?: Content['write']
}

async function request(
  { bucket, send, signal, now }: BucketContext,
  { method, path, headers, body }: Request,
): Promise<HttpResponse> {
  const { endpoint, sessionToken, ...account } = bucket
  const signer = new AwsV4Signer({
    ...account,
    ...(sessionToken !== undefined && { sessionToken }),
    service: 's3',
    method,
    url: `${endpoint.replace(/\/$/, '')}/${path}`,
    headers: { 'x-amz-content-sha256': EMPTY_SHA256, ...headers },
    datetime: new Date(now()).toISOString().replace(/[:-]|\.\d{3}/g, ''),
  })
  const signed = await signer.sign()
  return send(signed.url.href, { method, headers: Object.fromEntries(signed.headers), body, signal })
}

function toError(method: string, { status, body }: HttpResponse): ExportError {
  const [, code = ''] = /<Code>([A-Za-z]{1,64})<\/Code>/.exec(body.toString()) ?? []
  const message = `the S3 server responded to ${method} with ${status} ${code}`.trimEnd()
  if (status !== 401 && status !== 403) return new ExportError('PublishFailed', message)
  const permissions = 's3:GetObject, s3:PutObject and s3:ListBucket'
  const remedy = `check the keys in hub.publish.s3Secret, which need ${permissions} on the bucket`
  return new ExportError('PublishDenied', `${message}: ${remedy}`)
}
