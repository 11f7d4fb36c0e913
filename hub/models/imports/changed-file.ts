// Reports that the file in the ConfigMap of spec.source has changed since the hub read it. The hub never imports the
// new file by itself, because that would replace a trained model. The checks write nothing to the hub's volume.
import type { Logger } from 'pino'
import { parseConfigMapUri } from '#crds/edge-model/edge-model.ts'
import type { ChangedFile } from '#federation/wire/generated/tributary.ts'
import { raceAbort, sleepUnlessAborted } from '#util/sleep.ts'
import type { ModelSource } from '../source.ts'
import type { Model } from '../stored-model.ts'
import { findSourceEntry, findVersionWithFile, getPlannedSourceId } from './lineage.ts'

export interface SourceCheckOptions {
  readonly modelSource: ModelSource
  readonly logger: Logger
  readonly sourceCheckIntervalMs?: number | undefined
}

interface SourceCheckContext {
  readonly models: { all(): Model[] }
  readonly onChange: (model: Model) => void
}

/** The hub polls, because a watch would need permission to list the ConfigMaps of all namespaces. */
const DEFAULT_INTERVAL_MS = 20_000

/** Returns a function that stops the checks. */
export function startSourceChecks(
  options: SourceCheckOptions,
  context: SourceCheckContext,
): () => Promise<void> {
  const { modelSource, logger, sourceCheckIntervalMs = DEFAULT_INTERVAL_MS } = options
  const stopping = new AbortController()
  const { signal } = stopping
  const check = async (model: Model): Promise<void> => {
    const { plan, isActive, checkedFile: last } = model
    const sourceId = getPlannedSourceId(plan)
    const configMap = parseConfigMapUri(plan.storageUri)
    if (!modelSource.inspect || !configMap || !isActive || !sourceId || !findReadFile(model, sourceId)) return
    const known = last?.sourceId === sourceId ? last : undefined
    const file = { namespace: plan.namespace, ...configMap }
    const current = await raceAbort(modelSource.inspect(file, known?.current), signal)
    model.checkedFile = { sourceId, current, firstDigest: known?.firstDigest ?? current?.digest }
    if (current?.digest !== known?.current?.digest) context.onChange(model)
  }
  const run = async (): Promise<void> => {
    while (!signal.aborted) {
      for (const model of context.models.all()) {
        await check(model).catch((error: unknown) => {
          if (!signal.aborted) logger.warn({ err: error, model: model.key }, 'failed to check ConfigMap')
        })
      }
      await sleepUnlessAborted(sourceCheckIntervalMs, signal)
    }
  }
  const running = modelSource.inspect && run()
  return async () => {
    stopping.abort()
    await running
  }
}

/** Describes the ConfigMap's file if it differs from the one that the hub read. A deleted file is no change. */
export function getChangedFile(model: Model): ChangedFile | undefined {
  const { sourceId, current, firstDigest } = model.checkedFile ?? {}
  if (!sourceId || !current?.digest || sourceId !== getPlannedSourceId(model.plan)) return undefined
  const read = findReadFile(model, sourceId)
  // Older releases did not always record the file's digest. If it is missing, use the digest from the first check.
  if (!read || current.digest === (read.digest ?? firstDigest)) return undefined
  // Report nothing if the user has already published the edited file by pushing it as a newer version.
  const version = findVersionWithFile(model, current.digest)
  if ((version ?? 0) > (read.version ?? Infinity)) return undefined
  return {
    sourceId,
    digest: current.digest,
    unusedRevision: findUnusedRevision(model),
    ...(version !== undefined && { needsForce: true }),
  }
}

/** Returns the file that the hub imported or rejected for this source, or undefined if it has read none. */
function findReadFile(
  model: Model,
  sourceId: string,
): { digest?: string | undefined; version?: number | undefined } | undefined {
  if (model.admission?.outcome === 'Refused') return model.admission
  const entry = findSourceEntry(model, sourceId)
  if (entry) return entry.version === undefined ? undefined : entry
  const { rejectedSource } = model.history.record
  return rejectedSource?.sourceId === sourceId ? rejectedSource : undefined
}

function findUnusedRevision(model: Model): number {
  for (let sourceRevision = (model.plan.sourceRevision ?? 0) + 1; ; sourceRevision += 1) {
    if (!findSourceEntry(model, getPlannedSourceId({ ...model.plan, sourceRevision }) ?? ''))
      return sourceRevision
  }
}
