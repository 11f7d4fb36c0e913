// Downloads a model's source file from a ConfigMap or over HTTPS. HTTPS downloads are limited in size and time, and
// require a digest in the manifest.
import { parseConfigMapUri } from '#crds/edge-model/edge-model.ts'
import { ModelRejectedError } from '#federation/coordinator/compiler.ts'
import { DEFAULT_LIMITS } from '#training/onnx/read.ts'
import type { Fetch } from '#federation/storage/http/client.ts'
import {
  ALL_SOURCES,
  assertSourceAllowed,
  SourceDeniedError,
} from '#federation/storage/http/source-policy.ts'

export interface SourceRequest {
  readonly storageUri: string
  /** Namespace of the EdgeModel; a ConfigMap is only read from there. */
  readonly namespace: string
  /** Expected digest, or empty. */
  readonly digest: string
  readonly signal: AbortSignal
}

export interface ModelSource {
  /** Streams the file. Throws ModelRejectedError if the failure is permanent, otherwise SourceUnreachableError. */
  load(request: SourceRequest): AsyncIterable<Uint8Array>
}

export class SourceUnreachableError extends Error {
  override name = 'SourceUnreachableError'
  readonly reason: string

  constructor(reason: string, message: string) {
    super(message)
    this.reason = reason
  }
}

export interface ModelSourceOptions {
  /** Resolves to undefined when the ConfigMap or the key does not exist. */
  readonly readConfigMap: (namespace: string, name: string, key: string) => Promise<Uint8Array | undefined>
  readonly fetch: Fetch
  /** The HTTPS sources that a model may use; all by default. */
  readonly allowedSources?: readonly string[]
  readonly maximumBytes?: number
  /** Timeout for the whole download. */
  readonly timeoutMs?: number
}

const TIMEOUT_MS = 10 * 60_000

export function createModelSource(options: ModelSourceOptions): ModelSource {
  return {
    load: async function* (request) {
      const configMap = parseConfigMapUri(request.storageUri)
      if (configMap) {
        yield await loadFromConfigMap(options, request, configMap)
      } else if (request.storageUri.startsWith('https://')) {
        yield* loadFromHttps(options, request)
      } else {
        throw new ModelRejectedError(
          'StorageUriUnsupported',
          `storageUri "${request.storageUri}" is neither configmap://<name>/<key> nor https://...`,
        )
      }
    },
  }
}

async function loadFromConfigMap(
  options: ModelSourceOptions,
  { namespace }: SourceRequest,
  { name, key }: { name: string; key: string },
): Promise<Uint8Array> {
  let bytes: Uint8Array | undefined
  try {
    bytes = await options.readConfigMap(namespace, name, key)
  } catch (error) {
    throw new SourceUnreachableError(
      'ConfigMapUnreadable',
      `ConfigMap ${namespace}/${name}: ${formatError(error)}`,
    )
  }
  if (bytes) return bytes
  throw new SourceUnreachableError(
    'ConfigMapMissing',
    `ConfigMap ${namespace}/${name} does not exist or has no key ${key}`,
  )
}

async function* loadFromHttps(
  options: ModelSourceOptions,
  request: SourceRequest,
): AsyncIterable<Uint8Array> {
  if (request.digest === '') {
    throw new ModelRejectedError(
      'DigestMissing',
      `an https storageUri needs a digest: sha256:<64 hex> of the file`,
    )
  }
  const signal = AbortSignal.any([request.signal, AbortSignal.timeout(options.timeoutMs ?? TIMEOUT_MS)])
  try {
    assertSourceAllowed(new URL(request.storageUri), options.allowedSources ?? [ALL_SOURCES])
    // Do not follow redirects: they would let the server choose a host other than the one in the manifest.
    const response = await options.fetch(request.storageUri, { redirect: 'error', signal })
    if (!response.ok) throw new Error(`the server responded with status ${response.status}`)
    yield* limitSize(response, options.maximumBytes ?? DEFAULT_LIMITS.bytes)
  } catch (error) {
    if (error instanceof ModelRejectedError) throw error
    // A denied source is retried, because the chart's allowlist or the DNS record may change.
    const reason = error instanceof SourceDeniedError ? 'SourceNotAllowed' : 'DownloadFailed'
    throw new SourceUnreachableError(reason, `${request.storageUri}: ${formatError(error)}`)
  }
}

async function* limitSize(response: Response, maximumBytes: number): AsyncIterable<Uint8Array> {
  let size = 0
  const body: AsyncIterable<Uint8Array> | null = response.body
  for await (const chunk of body ?? []) {
    size += chunk.byteLength
    if (size > maximumBytes) {
      throw new ModelRejectedError('ModelTooLarge', `the model is larger than ${maximumBytes} bytes`)
    }
    yield chunk
  }
}

function formatError(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  return error.cause instanceof Error ? `${error.message}: ${error.cause.message}` : error.message
}
