// Downloads sources from servers. A model gets only the credentials and the unfinished downloads of its own namespace,
// and every request passes the source policy: redirects, token services and endpoints from Secrets too.
import { createReadStream } from 'node:fs'
import { ModelRejectedError } from '#federation/coordinator/compiler.ts'
import type { Fetch } from '#federation/storage/http/client.ts'
import { assertSourceAllowed } from '#federation/storage/http/source-policy.ts'
import { type DownloadedSource, downloadSource } from '#federation/storage/sources/download-source.ts'
import { SourceError } from '#federation/storage/sources/source.ts'
import { DEFAULT_LIMITS } from '#training/onnx/read.ts'
import type { DownloadDirectory } from './download-directory.ts'
import { type ModelSource, type SourceRequest, SourceUnreachableError } from './source.ts'
import { createSecretCredentials, type ReadSecret } from './source-secrets.ts'

export interface RemoteSourceOptions {
  readonly directory: DownloadDirectory
  readonly fetch: Fetch
  /** Undefined if the installation forbids the hub to read Secrets. */
  readonly readSecret: ReadSecret | undefined
  readonly allowedSources: readonly string[]
  readonly now: () => number
  readonly maximumBytes?: number
}

export function createRemoteSource(options: RemoteSourceOptions): ModelSource {
  return {
    load: async function* (request) {
      const slot = await options.directory.acquire([request.namespace, request.storageUri, request.digest])
      let keep = false
      try {
        const { reference } = await download(options, request, slot.path)
        if (reference !== undefined) request.onResolved?.(reference)
        yield* createReadStream(slot.path, { highWaterMark: 2 ** 20 })
      } catch (error) {
        // The signal also aborts when the hub stops. After a disk failure, the space matters more than the bytes.
        keep = error instanceof SourceUnreachableError || request.signal.aborted
        throw error
      } finally {
        await slot.release(keep)
      }
    },
  }
}

async function download(
  { fetch, readSecret, allowedSources, now, maximumBytes = DEFAULT_LIMITS.bytes }: RemoteSourceOptions,
  { storageUri, namespace, digest, signal }: SourceRequest,
  path: string,
): Promise<DownloadedSource> {
  const restricted: Fetch = async (url, outgoing) => {
    assertSourceAllowed(new URL(url), allowedSources)
    return fetch(url, outgoing)
  }
  try {
    return await downloadSource({
      storageUri,
      path,
      maximumBytes,
      now,
      signal,
      digest: digest === '' ? undefined : digest,
      fetch: restricted,
      credentials: createSecretCredentials(namespace, readSecret),
    })
  } catch (error) {
    if (!(error instanceof SourceError)) throw error
    throw new (error.isPermanent ? ModelRejectedError : SourceUnreachableError)(error.reason, error.message)
  }
}
