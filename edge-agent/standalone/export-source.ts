// Offers the version that an export's signed pointer names. A check reads only the pointer.
import type { KeyObject } from 'node:crypto'

import { verifyManifest } from '#federation/artifact/manifest.ts'
import type { ModelPointer } from '#federation/artifact/pointer.ts'
import { type ExportedModel, openExportedModel } from '#federation/storage/exported-model.ts'
import { createFetch } from '#federation/storage/http/client.ts'
import { withRetries } from '#federation/storage/http/retry.ts'
import { StorageError, type StorageErrorKind } from '#federation/storage/storage-error.ts'

import { SettingsError } from '../settings-error.ts'
import type { PointerGuard } from './pointer-guard.ts'
import type { Environment, Settings } from './settings.ts'
import { type Offer, OfferRejectedError, type Source } from './source.ts'

export type ExportReader = Omit<ExportedModel, 'namespace' | 'name'>

/** A server that accepts the connection and then says nothing must not hold up the next check for long. */
const CHECK_TIMEOUT_MS = 60_000
const CREDENTIALS =
  "check the Docker config's entry for a registry, or the AWS variables or credentials file for a bucket"
const REMEDIES: Partial<Record<StorageErrorKind, string>> = {
  Unauthenticated: CREDENTIALS,
  Denied: CREDENTIALS,
  PlainHttp: 'to allow that, pass --plain-http for a registry, or use an http:// endpoint for a bucket',
  UntrustedCertificate: "add the CA to the system's store, or name its file in NODE_EXTRA_CA_CERTS",
}

/** Opens no connection. */
export function openExport(
  { source, plainHttp }: Settings,
  { environment, now }: { environment: Environment; now: () => number },
): ExportReader {
  if (plainHttp && source.startsWith('s3:'))
    throw new SettingsError('--plain-http does not apply to a bucket; start AWS_ENDPOINT_URL with http://')
  try {
    return openExportedModel(source, {
      fetch: withRetries(createFetch(environment)),
      environment,
      plainHttp,
      now,
    })
  } catch (error) {
    throw error instanceof StorageError ? new SettingsError(error.message) : error
  }
}

export function followExport(
  exported: ExportReader,
  guard: PointerGuard,
  keys: readonly KeyObject[],
): Source {
  const toOffer = (pointer: ModelPointer): Offer => {
    const { version, sequence, manifest, model } = pointer
    const readManifest = async (signal: AbortSignal) =>
      await exported.readManifest(pointer, signal).catch(addRemedy)
    const saveModel = async (path: string, signal: AbortSignal): Promise<void> => {
      // The format is part of the file's key in a bucket.
      const { format } = verifyManifest(await readManifest(signal), keys)
      await exported.downloadModel({ ...pointer, format }, path, signal).catch(addRemedy)
    }
    // A rollback lowers the version. The guard has ordered the pointers by their sequence instead.
    const order = { revision: String(sequence), sequence, mayDowngrade: true }
    return { ...order, version, manifest, model, readManifest, saveModel }
  }
  const check = async (signal: AbortSignal): Promise<Offer> => {
    const limited = AbortSignal.any([signal, AbortSignal.timeout(CHECK_TIMEOUT_MS)])
    const envelope = await exported.readPointer(limited).catch(addRemedy)
    if (envelope) return toOffer(await guard.accept(envelope))
    const remedy = "check the address, and the EdgeModel's Published condition"
    throw new OfferRejectedError(
      'PointerMissing',
      `the export has no pointer to a current version; ${remedy}`,
    )
  }
  return { lastOffer: guard.last && toOffer(guard.last), check }
}

function addRemedy(error: unknown): never {
  const remedy = error instanceof StorageError ? REMEDIES[error.kind] : undefined
  if (remedy === undefined) throw error
  throw new Error(`${(error as Error).message}; ${remedy}`, { cause: error })
}
