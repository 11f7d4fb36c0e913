// Copies versions to where EdgeModels want them: oci:// a registry, s3:// a bucket. Each EdgeModel has a place of its own there, so that
// nobody writes over the models of others by the hub's rights. Servers that the installation does not name are never spoken to.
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

/** Of all requests for one version. */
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
    throw new PublishError('PublishFailed', 'a storageUri begins with oci:// or s3://')
  }
}
