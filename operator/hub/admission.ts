// Gives a model its first version: fetches its file, checks that it can be trained, and signs it. When something fails
// the status says why, and the hub tries again, unless the model itself is at fault.
import type { Logger } from 'pino'
import type { Clock } from '#federation/coordinator/clock.ts'
import { ModelRefused, type ModelCompiler } from '#federation/coordinator/compiler.ts'
import { toRequestError } from '#federation/coordinator/errors.ts'
import { orAborted, sleep } from '#federation/coordinator/sleep.ts'
import type { BlobReference } from '#federation/coordinator/store/blobs.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { type ManifestsContext, notBefore, putManifest } from './manifests.ts'
import { SourceUnreachable, type ModelSource } from './model-source.ts'
import type { Model } from './model.ts'

export interface AdmissionContext extends ManifestsContext {
  readonly source: ModelSource
  readonly compiler: ModelCompiler
  readonly clock: Clock
  readonly logger: Logger
  readonly onChange: (model: Model) => void
}

type Origin = Pick<VersionRecord, 'metrics' | 'participants' | 'samples' | 'rounding'> & {
  readonly campaign: string
  readonly round: number
  readonly parent: string
}

const FIRST_RETRY_MS = 1_000
const LONGEST_RETRY_MS = 60_000

/** Tries until the model is admitted, refused or deleted. */
export async function admit(model: Model, context: AdmissionContext): Promise<void> {
  const { signal } = model.deleted
  const isDeleted = (): boolean => signal.aborted
  for (let waitMs = FIRST_RETRY_MS; !isDeleted(); waitMs = Math.min(2 * waitMs, LONGEST_RETRY_MS)) {
    try {
      await admitOnce(model, context)
    } catch (error) {
      if (isDeleted()) return
      await noteTrouble(model, error, context.logger)
    }
    context.onChange(model)
    if (model.admission) return
    await sleep(waitMs, signal)
  }
}

export async function addVersion(
  context: ManifestsContext & Pick<AdmissionContext, 'clock'>,
  model: Model,
  file: BlobReference,
  { parent: parentDigest, campaign, round, metrics, participants, samples, rounding }: Origin,
): Promise<VersionRecord> {
  const version = (model.latest?.version ?? 0) + 1
  const createdMs = notBefore(model, context.clock.now())
  const facts = { createdMs, campaign, round, metrics, participants, samples }
  const described = { version, ...file, parentDigest, ...facts }
  const manifest = await putManifest(context, model.plan, described)
  const record = { ...described, manifest, ...(rounding && { rounding }) }
  await model.addVersion(record)
  return record
}

/** The source and the compiler may take long: the store is not held meanwhile. */
async function admitOnce(model: Model, context: AdmissionContext): Promise<void> {
  const { signal } = model.deleted
  const { blobs, compiler } = context
  let release = (): void => undefined
  try {
    const file = await fetched(model, context, (blob) => (release = blobs.keep(blob)))
    const admitting = compiler.admit(blobs.path(file.digest), signal, model.plan.data)
    const { parameterCount, described } = await orAborted(admitting, signal)
    const first = { campaign: '', round: 0, parent: '', metrics: {}, participants: 0, samples: 0 }
    if (!model.latest) {
      await blobs.hold(async () => {
        await addVersion(context, model, described ? await blobs.put(described) : file, first)
      })
    }
    await model.saveAdmission({ outcome: 'Ready', reason: '', message: '', parameterCount })
  } finally {
    release()
  }
}

async function fetched(
  { plan, deleted }: Model,
  { blobs, source }: AdmissionContext,
  willExist: (blob: BlobReference) => void,
): Promise<BlobReference> {
  const { storageUri, namespace, digest } = plan
  const file = await blobs.write(async (write) => {
    const pieces = source.load({ storageUri, namespace, digest, signal: deleted.signal })
    for await (const piece of pieces) await write(piece)
  }, willExist)
  if (digest === '' || file.digest === digest) return file
  throw new ModelRefused(
    'DigestMismatch',
    `the file at ${storageUri} has digest ${file.digest}; expected ${digest}, which spec.source.digest names`,
  )
}

async function noteTrouble(model: Model, error: unknown, logger: Logger): Promise<void> {
  if (error instanceof ModelRefused) {
    const { reason, message, memoryBytes } = error
    await model.saveAdmission({ outcome: 'Refused', reason, message, parameterCount: 0, memoryBytes })
  } else if (error instanceof SourceUnreachable) {
    model.trouble = { reason: error.reason, message: error.message }
  } else {
    logger.error({ err: error, model: model.plan.uid }, 'model could not be admitted, trying again')
    const { reason, message } = toRequestError(error)
    model.trouble = { reason, message }
  }
}
