// Brings the file that spec.source names into the blob store.
import { MAX_URI_LENGTH, toPublicUri } from '#federation/artifact/origin.ts'
import { ModelRejectedError } from '#federation/coordinator/compiler.ts'
import type { CheckedModelPlan } from '#federation/coordinator/plan/plan.ts'
import type { BlobReference, BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { ModelSource } from '../source.ts'
import type { Model } from '../stored-model.ts'
import type { ImportRequest } from './importer.ts'
import { getPlannedSourceId } from './lineage.ts'
import { findPromotedVersion, parsePromotionUri } from './promotion.ts'

export interface ReadContext {
  readonly blobs: BlobStore
  readonly source: ModelSource
  /** Returns the active model with this `<namespace>/<name>`. */
  readonly findModel: (key: string) => Model | undefined
  /** Aborted if the model is deleted or gets another source. */
  readonly signal: AbortSignal
}

type SourceFile = Pick<ImportRequest, 'file' | 'origin' | 'provenance' | 'untrained' | 'scaling'>

/** The rejection of a file that was read completely. */
export class FileRejectedError extends ModelRejectedError {
  readonly digest: string

  constructor({ reason, message, memoryBytes }: ModelRejectedError, digest: string) {
    super(reason, message, memoryBytes)
    this.digest = digest
  }
}

/** The file is pinned while `use` runs. Neither pauses blob garbage collection, since both can be slow. */
export async function withSourceFile<T>(
  plan: CheckedModelPlan,
  context: ReadContext,
  use: (source: SourceFile) => Promise<T>,
): Promise<T> {
  let release = (): void => undefined
  try {
    const source = await readSource(plan, context, (blob) => (release = context.blobs.pin(blob)))
    const { digest } = source.file
    if (plan.digest !== '' && digest !== plan.digest) {
      const found = `the file at ${toPublicUri(plan.storageUri)} has digest ${digest}`
      const message = `${found}; expected ${plan.digest}, which spec.source.digest names`
      throw new FileRejectedError(new ModelRejectedError('DigestMismatch', message), digest)
    }
    return await use(source).catch((error: unknown) => {
      throw error instanceof ModelRejectedError ? new FileRejectedError(error, digest) : error
    })
  } finally {
    release()
  }
}

async function readSource(
  plan: CheckedModelPlan,
  { blobs, source, findModel, signal }: ReadContext,
  pin: (blob: BlobReference) => void,
): Promise<SourceFile> {
  const { storageUri, namespace, sourceScaling: scaling } = plan
  const origin = { uri: toPublicUri(storageUri), sourceId: getPlannedSourceId(plan) }
  const promoted = parsePromotionUri(storageUri, namespace)
  if (promoted) {
    const version = findPromotedVersion(promoted, namespace, findModel)
    const { digest, size, parentDigest, metrics, coverage, participants, samples, privacy } = version
    pin(version)
    const provenance = { parentDigest, metrics, coverage, participants, samples, ...(privacy && { privacy }) }
    // A campaign has trained the version with the scales that it has, whatever their values are.
    const untrained = parentDigest === '' ? undefined : (version.untrained ?? [])
    return {
      file: { digest, size },
      origin: { type: 'Promotion', ...origin },
      provenance,
      untrained,
      scaling,
    }
  }
  // The resolved reference names the same bytes after a tag has moved.
  const onResolved = (reference: string): void => {
    origin.uri = toPublicUri(reference).slice(0, MAX_URI_LENGTH)
  }
  const file = await blobs.write(async (write) => {
    for await (const chunk of source.load({ storageUri, namespace, digest: plan.digest, signal, onResolved }))
      await write(chunk)
  }, pin)
  return { file, origin: { type: 'Source', ...origin }, scaling }
}
