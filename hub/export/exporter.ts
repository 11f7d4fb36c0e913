// Exports to an OCI registry (oci://) or an S3 bucket (s3://). Each EdgeModel gets its own path, so users cannot
// overwrite each other's models with the hub's credentials. Only configured servers are contacted, even on a redirect.
import type { Logger } from 'pino'
import { parseLocation, type StorageLocation } from '#federation/storage/export-layout.ts'
import type { Send } from '#federation/storage/http/client.ts'
import { findEntry, isListed } from '#federation/storage/oci/docker-config.ts'
import { OciRepository } from '#federation/storage/oci/repository.ts'
import { type Credentials, REGISTRY_SECRET, S3_SECRET_VALUE } from './credentials.ts'
import { type Destination, type ExportedVersion, ExportError, type Exporter } from './exported-version.ts'
import { movePointer } from './move-pointer.ts'
import { openBucket } from './open-bucket.ts'
import { withRemedy } from './remedies.ts'
import { restrict } from './restrict.ts'
import { bucketDestination } from './to-bucket.ts'
import { registryDestination } from './to-registry.ts'

export interface ExporterOptions {
  readonly credentials: Credentials
  readonly send: Send
  readonly now: () => number
  readonly logger: Pick<Logger, 'warn'>
}

/** The total time allowed for all requests of one export. */
const TIMEOUT_MS = 3_600_000

export function createExporter(options: ExporterOptions): Exporter {
  async function withDestination<Result>(
    storageUri: string,
    { namespace, name }: ExportedVersion,
    stopped: AbortSignal,
    work: (destination: Destination) => Promise<Result>,
  ): Promise<Result> {
    const location = parseLocation(`${storageUri}/${namespace}/${name}`)
    if (!location) throw new ExportError('PublishFailed', 'storageUri must start with oci:// or s3://')
    const signal = AbortSignal.any([stopped, AbortSignal.timeout(TIMEOUT_MS)])
    try {
      return await work(
        await (location.scheme === 'oci' ? openRegistry : openDirectory)(options, location, signal),
      )
    } catch (error) {
      throw withRemedy(error, location)
    }
  }
  return {
    exportVersion: async (storageUri, exported, signal) =>
      withDestination(storageUri, exported, signal, async (destination) => destination.putVersion(exported)),
    movePointer: async (storageUri, exported, pointing, signal) =>
      withDestination(storageUri, exported, signal, async (destination) =>
        movePointer(destination, exported, { ...pointing, now: options.now }),
      ),
  }
}

async function openRegistry(
  { credentials, send, logger }: ExporterOptions,
  { host, segments }: StorageLocation,
  signal: AbortSignal,
): Promise<Destination> {
  const config = await credentials.registries()
  const name = segments.join('/')
  if (!findEntry(config, host, name)) {
    const remedy = 'add one (without a user for anonymous access), and check that the chart value is set'
    throw new ExportError('CredentialsMissing', `${REGISTRY_SECRET} has no entry for ${host}: ${remedy}`)
  }
  const remedy = `add an entry for it to ${REGISTRY_SECRET}, without a user unless it needs one`
  const fetch = restrict(send, (url) => isListed(config, url), remedy)
  const repository = new OciRepository({ host, name, fetch, config, push: true })
  return registryDestination({ repository, signal, logger }, `${host}/${name}`)
}

async function openDirectory(
  { credentials, ...options }: ExporterOptions,
  { host: name, segments }: StorageLocation,
  signal: AbortSignal,
): Promise<Destination> {
  const bucket = openBucket(name, {
    ...options,
    settings: await credentials.s3(),
    secretValue: S3_SECRET_VALUE,
  })
  return bucketDestination({ bucket, prefix: segments.join('/'), signal }, `s3://${name}`)
}
