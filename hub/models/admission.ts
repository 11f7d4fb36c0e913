// Downloads a model's source file and checks that it can be served. Failures appear in the status and are retried
// unless the model is invalid. The code in recovery/ decides whether the file becomes version 1.
import type { Logger } from 'pino'
import { ModelRejectedError, type ModelCompiler } from '#federation/coordinator/compiler.ts'
import { toRequestError } from '#federation/coordinator/errors.ts'
import { raceAbort, sleepUnlessAborted } from '#util/sleep.ts'
import type { WallClock } from '#util/clock.ts'
import type { ManifestsContext } from './version-manifests.ts'
import { SourceUnreachableError } from './source.ts'
import { resolveUntrained } from './imports/importer.ts'
import { FileRejectedError, type ReadContext, withSourceFile } from './imports/read-source.ts'
import type { AdmittedSource } from '../recovery/history-file.ts'
import type { Model } from './stored-model.ts'

export interface AdmissionContext extends ManifestsContext, ReadContext {
  readonly compiler: ModelCompiler
  readonly clock: WallClock
  readonly logger: Logger
  readonly onChange: (model: Model) => void
  /** Persists a result, unless the model has been deleted or has got another source in the meantime. */
  readonly commit: (change: () => Promise<void>) => Promise<void>
  /** Publishes the file as version 1, or compares it with an earlier model's source. Call inside `commit`. */
  readonly useSource: (source: AdmittedSource) => Promise<void>
}

export const FIRST_RETRY_MS = 1_000
export const MAX_RETRY_MS = 60_000

/** Retries with backoff until the model is admitted, rejected or deleted, or gets another source. */
export async function admitModel(model: Model, context: AdmissionContext): Promise<void> {
  const { signal } = context
  const isCancelled = (): boolean => signal.aborted
  for (let waitMs = FIRST_RETRY_MS; !isCancelled(); waitMs = Math.min(2 * waitMs, MAX_RETRY_MS)) {
    try {
      await admitOnce(model, context)
    } catch (error) {
      if (isCancelled()) return
      await recordAdmissionError(model, error, context).catch((failure: unknown) => {
        if (!isCancelled())
          context.logger.error({ err: failure, model: model.plan.uid }, 'failed to persist admission result')
      })
    }
    context.onChange(model)
    if (model.admission) return
    await sleepUnlessAborted(waitMs, signal)
  }
}

async function admitOnce(model: Model, context: AdmissionContext): Promise<void> {
  const { blobs, compiler, signal } = context
  await withSourceFile(model.plan, context, async (request) => {
    const { file, origin, provenance } = request
    const { data, quantization: plan } = model.plan
    const admitting = compiler.admit(blobs.path(file.digest), signal, data, { plan })
    const { parameterCount, described, untrained: found } = await raceAbort(admitting, signal)
    const untrained = resolveUntrained(request, found)
    await blobs.hold(async () => {
      const admitted = described ? await blobs.put(described) : file
      const source = {
        ...admitted,
        origin: { ...origin, digest: file.digest },
        parameterCount,
        untrained,
        provenance,
      }
      await context.commit(async () => {
        await context.useSource(source)
        // An adoption replaced this Model object during `useSource`.
        if (signal.aborted) return
        await model.saveAdmission({ outcome: 'Ready', reason: '', message: '', parameterCount })
      })
    })
  })
}

async function recordAdmissionError(
  model: Model,
  error: unknown,
  { logger, commit }: AdmissionContext,
): Promise<void> {
  if (error instanceof ModelRejectedError) {
    const { reason, message, memoryBytes } = error
    const digest = error instanceof FileRejectedError ? error.digest : undefined
    model.admissionError = { reason, message }
    await commit(async () => {
      // Recovery may have restored versions in the meantime. Restored versions do not depend on the source file.
      if (model.admission) return
      await model.saveAdmission({
        outcome: 'Refused',
        reason,
        message,
        parameterCount: 0,
        memoryBytes,
        digest,
      })
    })
  } else if (error instanceof SourceUnreachableError) {
    model.admissionError = { reason: error.reason, message: error.message }
  } else {
    logger.error({ err: error, model: model.plan.uid }, 'failed to admit model; retrying')
    const { reason, message } = toRequestError(error)
    model.admissionError = { reason, message }
  }
}

/**
 * True if a rejection may no longer apply. Either the compiler has more memory now, or release 0.2.0 rejected the
 * model. That release also rejected models that can be served but not trained.
 */
export function shouldRetryAdmission({ admission, history }: Model, { memoryBytes }: ModelCompiler): boolean {
  if (admission?.outcome !== 'Refused') return false
  return history.record.uid === '' || (admission.memoryBytes ?? Infinity) < memoryBytes
}
