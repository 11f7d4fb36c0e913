// Exports a version to an OCI registry (oci://) or an S3 bucket (s3://). Each EdgeModel gets its own path, so users
// cannot overwrite each other's models with the hub's credentials. Only configured servers are contacted.
import type { Send } from '#federation/storage/http/client.ts'
import { ExportError, type Exporter } from './exported-version.ts'
import type { Credentials } from './credentials.ts'
import { getModelFileName } from '#federation/artifact/model-format.ts'
import { OciRepository } from './oci-repository.ts'
import { exportToBucket } from './to-bucket.ts'
import { exportToRegistry } from './to-registry.ts'

export interface ExporterOptions {
  readonly credentials: Credentials
  readonly send: Send
  readonly now: () => number
}

/** The total time allowed for all requests of one export. */
const TIMEOUT_MS = 3_600_000

export function createExporter({ credentials, send, now }: ExporterOptions): Exporter {
  return async (storageUri, exported, stopped) => {
    const signal = AbortSignal.any([stopped, AbortSignal.timeout(TIMEOUT_MS)])
    const [, scheme, host = '', path = ''] = /^(oci|s3):\/\/([^/]+)\/?(.*)$/.exec(storageUri) ?? []
    const modelPath = [path, exported.namespace, exported.name].filter((part) => part !== '').join('/')
    if (scheme === 'oci') {
      const registry = await credentials.registry(host, modelPath)
      await exportToRegistry(new OciRepository(registry, modelPath, { send, signal }), exported)
      return `${host}/${modelPath}:v${exported.version}`
    }
    if (scheme === 's3') {
      const prefix = `${host}/${modelPath}/${exported.version}`
      await exportToBucket({ bucket: await credentials.bucket(), send, signal, now }, prefix, exported)
      return `s3://${prefix}/${getModelFileName(exported)}`
    }
    throw new ExportError('PublishFailed', 'storageUri must start with oci:// or s3://')
  }
}
