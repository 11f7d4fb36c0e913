// Reads a model's source file from a ConfigMap, or leaves it to the source for all other schemes.
import { parseConfigMapUri } from '#crds/edge-model/edge-model.ts'
import { ReasonedError } from '#util/errors.ts'

export interface SourceRequest {
  readonly storageUri: string
  /** Namespace of the EdgeModel; ConfigMaps and Secrets are only read from there. */
  readonly namespace: string
  /** Expected digest, or empty. */
  readonly digest: string
  /** Receives the storageUri pinned to an OCI manifest digest or a Hugging Face commit, before the first byte. */
  readonly onResolved?: (reference: string) => void
  readonly signal: AbortSignal
}

export interface InspectedFile {
  readonly resourceVersion: string | undefined
  /** Undefined if the key is missing. */
  readonly digest: string | undefined
}

export interface ModelSource {
  /** Streams the file. Throws ModelRejectedError if the failure is permanent, otherwise SourceUnreachableError. */
  load(request: SourceRequest): AsyncIterable<Uint8Array>
  /** Describes the current file of a ConfigMap. Absent in local runs, whose ConfigMaps do not change. */
  readonly inspect?: (
    file: { namespace: string; name: string; key: string },
    known: InspectedFile | undefined,
  ) => Promise<InspectedFile | undefined>
}

export class SourceUnreachableError extends ReasonedError {
  override name = 'SourceUnreachableError'
}

export interface ModelSourceOptions {
  /** Resolves to undefined when the ConfigMap or the key does not exist. */
  readonly readConfigMap: (namespace: string, name: string, key: string) => Promise<Uint8Array | undefined>
  readonly remote: ModelSource
}

export function createModelSource(options: ModelSourceOptions): ModelSource {
  return {
    load: async function* (request) {
      const configMap = parseConfigMapUri(request.storageUri)
      if (configMap) yield await loadFromConfigMap(options, request, configMap)
      else yield* options.remote.load(request)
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

function formatError(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  return error.cause instanceof Error ? `${error.message}: ${error.cause.message}` : error.message
}
