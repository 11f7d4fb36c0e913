// Reads an exported model from a registry or bucket. Files are checked against the digests in the pointer; the caller
// verifies the signatures. Credential files are reread on every call, so that they can be renewed.
import { MAX_ENVELOPE_BYTES } from '#federation/artifact/dsse.ts'
import { getModelFileName, type HasFormat } from '#federation/artifact/model-format.ts'
import type { ModelPointer } from '#federation/artifact/pointer.ts'
import { computeDigest } from '#util/digest.ts'
import { readStreamBounded } from '#util/files/bounded.ts'
import {
  extractPointer,
  parseLocation,
  POINTER_FILE,
  POINTER_TAG,
  SIGNED_MANIFEST_FILE,
} from './export-layout.ts'
import type { Fetch, HttpStream } from './http/client.ts'
import { downloadFile } from './http/download.ts'
import { readDockerConfig } from './oci/docker-config.ts'
import { OciRepository } from './oci/repository.ts'
import { S3Bucket } from './s3/bucket.ts'
import { addKeysFromFile } from './s3/credentials-file.ts'
import { parseS3Variables } from './s3/settings.ts'
import { StorageError } from './storage-error.ts'

export interface ExportedModelOptions {
  readonly fetch: Fetch
  /** Has the AWS variables, and DOCKER_CONFIG or HOME. */
  readonly environment: Readonly<Record<string, string | undefined>>
  /** For registries. An S3 endpoint has its protocol in its URL. */
  readonly plainHttp?: boolean | undefined
  readonly now: () => number
}

export interface ExportedModel {
  /** The last two segments of the address. */
  readonly namespace: string
  readonly name: string
  /** Returns the unverified envelope, or undefined if the export has no pointer. */
  readPointer(signal: AbortSignal): Promise<Buffer | undefined>
  /** Returns the version's unverified signed manifest. */
  readManifest(pointer: ModelPointer, signal: AbortSignal): Promise<Buffer>
  /** `format` is the manifest's. The download resumes, as `downloadFile` describes. */
  downloadModel(pointer: ModelPointer & HasFormat, path: string, signal: AbortSignal): Promise<void>
}

/** A registry finds a file by its digest, a bucket by its key under the model's prefix. */
interface Store {
  readPointer(signal: AbortSignal): Promise<Buffer | undefined>
  open(
    file: { digest: string; key: string },
    headers: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): Promise<HttpStream>
}

const ADDRESS = /^(oci|s3):\/\/(\[[0-9a-f:]+\]|[\w.-]+)(:\d{1,5})?(\/\w[\w.-]*){2,}\/?$/

/** Opens no connection yet. Throws StorageError if the address or the AWS variables are malformed. */
export function openExportedModel(uri: string, options: ExportedModelOptions): ExportedModel {
  const location = ADDRESS.test(uri) ? parseLocation(uri) : undefined
  if (!location) {
    const forms =
      'oci://HOST/PATH/NAMESPACE/NAME or s3://BUCKET/PATH/NAMESPACE/NAME, without a tag or version'
    throw new StorageError('InvalidSettings', `the address of an exported model must be ${forms}`)
  }
  const { scheme, host, segments } = location
  const store = (scheme === 'oci' ? openRegistry : openBucket)(host, segments.join('/'), options)
  const [namespace = '', name = ''] = segments.slice(-2)
  return {
    namespace,
    name,
    readPointer: async (signal) => store.readPointer(signal),
    readManifest: async ({ version, manifest: { digest } }, signal) => {
      const { body } = await store.open({ digest, key: `${version}/${SIGNED_MANIFEST_FILE}` }, {}, signal)
      const envelope = await readStreamBounded(body, MAX_ENVELOPE_BYTES)
      if (computeDigest(envelope) === digest) return envelope
      // After a key rotation, the hub replaces the manifest shortly before the pointer.
      throw new StorageError(
        'Failed',
        `the manifest of version ${version} is not the one that the pointer names`,
      )
    },
    downloadModel: async (pointer, path, signal) => {
      const { digest, size } = pointer.model
      const file = { digest, key: `${pointer.version}/${getModelFileName(pointer)}` }
      const request = async (headers: Readonly<Record<string, string>>) => store.open(file, headers, signal)
      await downloadFile(request, path, { digest, maximumBytes: size, signal })
    },
  }
}

function openRegistry(
  host: string,
  name: string,
  { fetch, environment, plainHttp }: ExportedModelOptions,
): Store {
  const connect = reuseClient(
    async () => readDockerConfig(environment),
    (config) => new OciRepository({ host, name, fetch, config, plainHttp }),
  )
  let manifest: Buffer | undefined
  return {
    readPointer: async (signal) => {
      const repository = await connect()
      // Registries count a GET of a manifest against their pull limits, but not a HEAD.
      if (!manifest || (await repository.getManifestDigest(POINTER_TAG, signal)) !== computeDigest(manifest))
        manifest = await repository.getManifest(POINTER_TAG, signal)
      const envelope = manifest && extractPointer(manifest)
      if (manifest && !envelope) throw new StorageError('Failed', `the tag ${POINTER_TAG} is not a pointer`)
      return envelope
    },
    open: async ({ digest }, headers, signal) => (await connect()).openBlob(digest, headers, signal),
  }
}

function openBucket(name: string, prefix: string, { fetch, environment, now }: ExportedModelOptions): Store {
  // Malformed variables are reported at startup.
  parseS3Variables(environment)
  const connect = reuseClient(
    async () => parseS3Variables(await addKeysFromFile(environment)),
    (settings) => new S3Bucket({ name, settings, fetch, now }),
  )
  return {
    readPointer: async (signal) =>
      (await (await connect()).getObject(`${prefix}/${POINTER_FILE}`, signal))?.body,
    open: async ({ key }, headers, signal) =>
      (await connect()).openObject(`${prefix}/${key}`, headers, signal),
  }
}

/** Keeps a client, and so its token or its bucket's region, while the settings are unchanged. */
function reuseClient<Settings, Client>(
  read: () => Promise<Settings>,
  create: (settings: Settings) => Client,
): () => Promise<Client> {
  let cached: { key: string; client: Client } | undefined
  return async () => {
    const settings = await read()
    const key = JSON.stringify(settings)
    if (cached?.key !== key) cached = { key, client: create(settings) }
    return cached.client
  }
}
