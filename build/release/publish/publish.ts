// Pushes a release's images and chart to a registry. Nothing is pushed if a tag already names other content. The chart
// goes last, so it never names a missing image, and an interrupted run can be repeated.
import { existsSync } from 'node:fs'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { createFetch } from '#federation/storage/http/client.ts'
import { withRetries } from '#federation/storage/http/retry.ts'
import { readDockerConfig } from '#federation/storage/oci/docker-config.ts'
import { IMAGE_MANIFEST, OciRepository } from '#federation/storage/oci/repository.ts'
import { StorageError, type StorageErrorKind } from '#federation/storage/storage-error.ts'
import { computeDigest } from '#util/digest.ts'
import { getErrorMessage } from '#util/errors.ts'
import packageDescription from '../../../package.json' with { type: 'json' }
import { type Progress, step } from '../../common/progress.ts'
import { images } from '../../images/bundle.ts'
import { architectures, releaseFiles } from '../release.ts'
import { type Artifact, readChart, readImage } from './artifacts.ts'

export interface PublishOptions {
  /** The output of `make release`. */
  readonly release: string
  /** HOST[:PORT][/PATH] */
  readonly registry: string
  readonly plainHttp: boolean
  /** Locates the Docker config and the proxy. */
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly progress: Progress
}

export interface Published {
  /** With tag and digest. */
  readonly reference: string
  /** False if the registry already had this content under the tag. */
  readonly isNew: boolean
}

const { version } = packageDescription
const TIMEOUT_MS = 60 * 60_000
/** Container runtimes take a first component without a dot or port for a user of Docker Hub. */
const HOST = /^(localhost|[a-z0-9-]+((\.[a-z0-9-]+)+|(?=:)))(:\d{1,5})?$/
const PATH_COMPONENT = /^[a-z0-9]+((\.|__?|-+)[a-z0-9]+)*$/

const REMEDIES: Partial<Record<StorageErrorKind, string>> = {
  Unauthenticated:
    'run `docker login`, or set DOCKER_CONFIG to a directory whose config.json has the credentials',
  Denied: 'use an account that may push to this path',
  PlainHttp: 'to allow that, add PLAIN_HTTP=1',
  UntrustedCertificate: 'for a private CA, add CA_FILE=ca.pem',
}

/** Throws unless `registry` has the form HOST[:PORT][/PATH]. */
export function parseRegistry(registry: string): { host: string; prefix: string[] } {
  const [host = '', ...prefix] = registry.replace(/\/$/, '').split('/')
  if (HOST.test(host) && prefix.every((part) => PATH_COMPONENT.test(part))) return { host, prefix }
  // The value may hold a password.
  const shown = registry.replace(/^.*@/, '…@')
  throw new Error(
    `REGISTRY is "${shown}": expected HOST[:PORT][/PATH] in lower case and without a scheme, such as registry.example/tributary`,
  )
}

export async function publishRelease(options: PublishOptions): Promise<Published[]> {
  const { release } = options
  const { host, prefix } = parseRegistry(options.registry)
  const registry = [host, ...prefix].join('/')
  assertComplete(release)
  await using scratch = await mkdtempDisposable(path.join(tmpdir(), 'tributary-publish-'))
  try {
    const artifacts: Artifact[] = []
    for (const image of images) artifacts.push(await readImage(release, image, scratch.path))
    artifacts.push(await readChart(release, registry, scratch.path))
    const config = await readDockerConfig(options.environment)
    const client = {
      host,
      config,
      fetch: withRetries(createFetch(options.environment)),
      plainHttp: options.plainHttp,
    }
    const uploads = artifacts.map((artifact) => ({
      artifact,
      tagged: `${registry}/${artifact.name}:${version}`,
      repository: new OciRepository({ ...client, name: [...prefix, artifact.name].join('/'), push: true }),
    }))
    return await pushAll(uploads, options.progress)
  } catch (cause) {
    const remedy = cause instanceof StorageError ? REMEDIES[cause.kind] : undefined
    const message = `cannot publish to ${registry}: ${getErrorMessage(cause)}`
    throw new Error(remedy === undefined ? message : `${message}; ${remedy}`, { cause })
  }
}

function assertComplete(release: string): void {
  const archives = images.flatMap((image) => architectures.map((each) => releaseFiles.image(image, each)))
  const missing = [releaseFiles.chart, ...archives].filter((name) => !existsSync(path.join(release, name)))
  if (missing.length > 0) throw new Error(`${release} lacks ${missing.join(', ')}; run \`make release\``)
}

interface Upload {
  readonly artifact: Artifact
  readonly tagged: string
  readonly repository: OciRepository
}

async function pushAll(uploads: readonly Upload[], progress: Progress): Promise<Published[]> {
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  const missing: Upload[] = []
  for (const upload of uploads) if (!(await isPublished(upload, signal))) missing.push(upload)
  for (const upload of missing) await step(progress, `push ${upload.tagged}`, () => push(upload, signal))
  return uploads.map((upload) => ({
    reference: `${upload.tagged}@${upload.artifact.root.digest}`,
    isNew: missing.includes(upload),
  }))
}

/** Throws if the tag names other content. */
async function isPublished({ artifact, tagged, repository }: Upload, signal: AbortSignal): Promise<boolean> {
  const existing = await repository.getManifest(version, signal)
  if (existing === undefined) return false
  const digest = computeDigest(existing)
  if (digest === artifact.root.digest) return true
  throw new Error(
    `${tagged} is already released as ${digest}, but this build is ${artifact.root.digest}. ` +
      'Nothing was pushed; raise the version in package.json, or publish to another path',
  )
}

async function push({ artifact, repository }: Upload, signal: AbortSignal): Promise<void> {
  for (const blob of artifact.blobs) await repository.pushBlob(blob, signal)
  for (const child of artifact.children)
    await repository.putManifest(child.digest, child, IMAGE_MANIFEST, signal)
  await repository.putManifest(version, artifact.root, artifact.mediaType, signal)
}
