// Runs at most one task for each model's spec.source: the admission of its first file, or the import of a later one.
// A newer source cancels the task, so of several quick changes only the last is certain to become a version.
import { ModelRejectedError } from '#federation/coordinator/compiler.ts'
import { toRequestError } from '#federation/coordinator/errors.ts'
import type { CheckedModelPlan } from '#federation/coordinator/plan/plan.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'
import type { HistoryRecord } from '../../recovery/history-file.ts'
import { recordImports } from '../../recovery/imports.ts'
import type { Recovery } from '../../recovery/recovery.ts'
import { admitModel, type AdmissionContext, FIRST_RETRY_MS, MAX_RETRY_MS } from '../admission.ts'
import { SourceUnreachableError } from '../source.ts'
import type { Model } from '../stored-model.ts'
import type { PublisherContext } from '../version-publisher.ts'
import { importVersion, LostDuplicateError } from './importer.ts'
import { findSourceEntry, getPlannedSourceId } from './lineage.ts'
import { FileRejectedError, withSourceFile } from './read-source.ts'

export interface SourceTasksContext extends PublisherContext, Pick<AdmissionContext, 'source' | 'logger'> {
  readonly recovery: Pick<Recovery, 'reconcile' | 'getActiveModel'>
  readonly sweep: () => void
}

type TaskContext = SourceTasksContext & AdmissionContext

interface Task {
  readonly sourceId: string
  readonly cancel: AbortController
  readonly done: Promise<void>
}

export class SourceTasks {
  readonly #context: SourceTasksContext
  readonly #tasks = new Map<Model, Task>()

  constructor(context: SourceTasksContext) {
    this.#context = context
  }

  /** Call whenever the model's plan, admission or recovery state may have changed. */
  sync(model: Model): void {
    const sourceId = getPlannedSourceId(model.plan)
    const running = this.#tasks.get(model)
    if (running && running.sourceId !== sourceId) running.cancel.abort()
    if (running || sourceId === undefined || model.deleted.signal.aborted) return
    if (model.admission && !this.#needsImport(model, sourceId)) return
    const cancel = new AbortController()
    const context = this.#createContext(model, AbortSignal.any([model.deleted.signal, cancel.signal]))
    const work = model.admission ? importSource(model, sourceId, context) : admitModel(model, context)
    const done = work.finally(() => {
      this.#tasks.delete(model)
      // A file that was rejected, rewritten or already known would otherwise stay until something is deleted.
      if (!model.deleted.signal.aborted) this.#context.sweep()
      this.sync(model)
    })
    this.#tasks.set(model, { sourceId, cancel, done })
  }

  /** The tasks end once their models are stopped. */
  async idle(): Promise<void> {
    await Promise.allSettled([...this.#tasks.values()].map(async ({ done }) => done))
  }

  #needsImport(model: Model, sourceId: string): boolean {
    if (model.admission?.outcome !== 'Ready' || !model.latest || !isPending(model, sourceId)) return false
    const { rejectedSource: rejected } = model.history.record
    if (rejected?.sourceId !== sourceId) return true
    return (rejected.memoryBytes ?? Infinity) < this.#context.compiler.memoryBytes
  }

  #createContext(model: Model, signal: AbortSignal): TaskContext {
    const { registry, recovery } = this.#context
    return {
      ...this.#context,
      signal,
      findModel: (key) => recovery.getActiveModel(key),
      onChange: () => registry.notify(model, model.plan.servingNodes),
      commit: async (change) =>
        registry.run(async () => {
          signal.throwIfAborted()
          await change()
        }),
      useSource: async (source) => {
        model.history.update({ source })
        await model.history.save()
        await recovery.reconcile(model.key)
      },
    }
  }
}

/** While the history is incomplete, the hub cannot tell whether it has read the source before. */
function isPending(model: Model, sourceId: string): boolean {
  return !model.isFrozen && !model.mayBeOutdated && !findSourceEntry(model, sourceId)
}

/** Retries with backoff until the source is imported, rejected or replaced. Never throws. */
async function importSource(model: Model, sourceId: string, context: TaskContext): Promise<void> {
  const { signal, registry, logger } = context
  const { plan } = model
  const isWanted = (): boolean => !signal.aborted && isPending(model, sourceId)
  for (let waitMs = FIRST_RETRY_MS; isWanted(); waitMs = Math.min(2 * waitMs, MAX_RETRY_MS)) {
    try {
      await importOnce(model, plan, sourceId, context)
      registry.notify(model, [])
      return
    } catch (error) {
      if (!isWanted()) return
      const isExpected = error instanceof SourceUnreachableError
      if (!isExpected) logger.error({ err: error, model: model.key }, 'failed to import source; retrying')
      const { reason, message } = isExpected ? error : toRequestError(error)
      model.sourceProblem = { sourceId, message: `${reason}: ${message}` }
      registry.notify(model, [])
    }
    await sleepUnlessAborted(waitMs, signal)
  }
}

async function importOnce(
  model: Model,
  plan: CheckedModelPlan,
  sourceId: string,
  context: TaskContext,
): Promise<void> {
  const { signal, commit } = context
  const save = async (rejectedSource: HistoryRecord['rejectedSource']): Promise<void> => {
    model.sourceProblem = undefined
    model.history.update({ rejectedSource })
    await model.history.save()
  }
  try {
    await withSourceFile(plan, context, async (source) => {
      // A recovery during the download may have revealed that this source was read before.
      if (!isPending(model, sourceId)) return
      const earlier = await importVersion(context, model, {
        ...source,
        force: plan.sourceForce,
        signal,
      }).then(
        ({ isNew, version }) => (isNew ? undefined : version.version),
        (error: unknown) => {
          if (error instanceof LostDuplicateError) return error.version
          throw error
        },
      )
      const duplicate = { sourceId, digest: source.file.digest, version: earlier, duplicate: true }
      await commit(async () => {
        recordImports(model, earlier === undefined ? [] : [duplicate])
        await save(undefined)
      })
    })
  } catch (error) {
    if (!(error instanceof ModelRejectedError)) throw error
    const { reason, message, memoryBytes } = error
    const digest = error instanceof FileRejectedError ? error.digest : undefined
    await commit(async () => save({ sourceId, message: `${reason}: ${message}`, memoryBytes, digest }))
  }
}
