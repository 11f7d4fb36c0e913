// Exports a version to an OCI registry (oci://) or an S3 bucket (s3://). Each EdgeModel gets its own path, so users
// cannot overwrite each other's models with the hub's credentials. Only configured servers are contacted.
import type { Send } from '../outbound.ts'
import { PublishError, type Publisher } from './copied.ts'
import type { Credentials } from './credentials.ts'
import { MODEL_FILE } from './model-artefact.ts'
import { Repository } from './repository.ts'
import { copyToBucket } from './to-bucket.ts'
import { copyToRegistry } from './to-registry.ts'

export interface PublisherOptions {
  readonly credentials: Credentials
  readonly send: Send
  readonly now: () => number
}

/** Timeout for all requests of one export together. */
const TIMEOUT_MS = 3_600_000

export function publisher({ credentials, send, now }: PublisherOptions): Publisher {
  return async (storageUri, copied, stopped) => {
    const signal = AbortSignal.any([stopped, AbortSignal.timeout(TIMEOUT_MS)])
    const [, scheme, host = '', path = ''] = /^(oci|s3):\/\/([^/]+)\/?(.*)$/.exec(storageUri) ?? []
    const own = [path, copied.namespace, copied.name].filter((part) => part !== '').join('/')
    if (scheme === 'oci') {
      const registry = await credentials.registry(host, own)
      await copyToRegistry(new Repository(registry, own, { send, signal }), copied)
      return `${host}/${own}:v${copied.version}`
    }
    if (scheme === 's3') {
      const folder = `${host}/${own}/${copied.version}`
      await copyToBucket({ bucket: await credentials.bucket(), send, signal, now }, folder, copied)
      return `s3://${folder}/${MODEL_FILE}`
    }
    throw new PublishError('PublishFailed', 'storageUri must start with oci:// or s3://')
  }
}
