// Applies a model's thread count. ONNX Runtime fixes it per session, so a change loads the active version again. A
// failure never rejects the version: it keeps serving, and the report shows the threads that it really has.
import { isWeightsOnly } from '#federation/artifact/model-format.ts'
import { backoffMs } from '#util/backoff.ts'
import { getErrorMessage } from '#util/errors.ts'

import type { ModelRuntime } from '../runtime/no-runtime.ts'
import { readThreads, writeSettings } from '../store/serving-settings.ts'
import { checkModel, type ModelName } from '../store/verify.ts'
import type { ActiveModel } from './catalog.ts'
import type { InstallTarget } from './install-version.ts'
import { type LoadingContext, loadModel } from './load.ts'

/** A load takes memory and CPU time from requests, so a failed one is not repeated at every sync. */
const RELOAD_BACKOFF = { initialMs: 120_000, maximumMs: 3_600_000 }

/** Failed reloads, by the thread that they were to replace. */
const failures = new WeakMap<ModelRuntime, { threads: number; count: number; retryAtMs: number }>()

/** Call before installing, so that a new version is loaded only once. */
export async function storeSettings({ store, log }: LoadingContext, model: InstallTarget): Promise<void> {
  const { namespace, name, threads } = model
  await writeSettings(store, model, model).catch((error: unknown) =>
    log.warn(
      { namespace, name, threads, detail: getErrorMessage(error) },
      'failed to persist serving settings',
    ),
  )
}

export async function applyThreads(
  context: LoadingContext,
  { namespace, name }: ModelName,
  signal: AbortSignal,
): Promise<void> {
  const { catalog, store, log } = context
  const serving = catalog.serving({ namespace, name })
  if (!serving?.thread.alive || isWeightsOnly(serving.manifest)) return
  const threads = await readThreads(store, serving.manifest)
  const last = failures.get(serving.thread)
  const { count, retryAtMs } = last?.threads === threads ? last : { count: 0, retryAtMs: 0 }
  if (threads === serving.thread.threads || performance.now() < retryAtMs) return
  try {
    await reload(context, serving, signal)
    log.info({ namespace, name, threads }, 'changed thread count')
  } catch (error) {
    signal.throwIfAborted()
    // No jitter: a reload involves no other machine.
    const waitMs = backoffMs(RELOAD_BACKOFF, count, 1)
    failures.set(serving.thread, { threads, count: count + 1, retryAtMs: performance.now() + waitMs })
    log.warn(
      { namespace, name, threads, waitMs, detail: getErrorMessage(error) },
      'failed to change thread count',
    )
  }
}

async function reload(context: LoadingContext, serving: ActiveModel, signal: AbortSignal): Promise<void> {
  const { catalog, store, loader, crashGuard } = context
  const { manifest } = serving
  const stored = await store.find(manifest)
  if (!stored) throw new Error(`the model file of version ${manifest.version} is missing from disk`)
  // A second session that does not fit in memory must crash a child process, not the server.
  await loader.smokeTest(store.modelFile(stored, manifest), manifest.model, signal)
  const { thread, personal } = await loadModel(context, {
    manifest,
    envelope: await store.readManifest(stored),
    modelFile: store.modelFile(stored, manifest),
    read: async () => checkModel(manifest, await store.readModel(stored, manifest)),
  })
  if (serving.personal?.round && !personal?.round) {
    await thread.terminate()
    throw new Error('the personalized model could not be loaded again')
  }
  catalog.replace({ ...serving, thread, personal })
  // Do not await this: a client's stalled request to the replaced model must not block installs.
  serving.thread.retire().catch(() => undefined)
  thread.observe(await crashGuard.begin(manifest, manifest.model.digest, { isNew: false }))
}
