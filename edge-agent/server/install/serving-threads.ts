// Applies a model's thread count. ONNX Runtime fixes it per session, so a change loads the active version again. A
// failure never rejects the version: it keeps serving, and the report shows the threads that it really has.
import { getErrorMessage } from '#lib/errors.ts'

import { readThreads, writeThreads } from '../store/serving-settings.ts'
import { checkModel, type ModelName } from '../store/verify.ts'
import type { InstallTarget } from './install-version.ts'
import { type LoadingContext, loadModel } from './load.ts'

/** Call before installing, so that a new version is loaded only once. */
export async function storeThreads({ store, log }: LoadingContext, model: InstallTarget): Promise<void> {
  const { namespace, name, threads } = model
  await writeThreads(store, model, threads).catch((error: unknown) =>
    log.warn({ namespace, name, threads, detail: getErrorMessage(error) }, 'failed to persist thread count'),
  )
}

export async function applyThreads(context: LoadingContext, { namespace, name }: ModelName): Promise<void> {
  const { catalog, store, crashGuard, log } = context
  const serving = catalog.serving({ namespace, name })
  if (!serving?.thread.alive) return
  const { manifest } = serving
  const threads = await readThreads(store, manifest)
  if (threads === serving.thread.threads) return
  try {
    const stored = await store.find(manifest)
    if (!stored) throw new Error(`the model file of version ${manifest.version} is missing from disk`)
    const { thread, personal } = await loadModel(context, {
      manifest,
      envelope: await store.readManifest(stored),
      modelFile: store.modelFile(stored),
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
    log.info({ namespace, name, threads }, 'changed thread count')
  } catch (error) {
    log.warn({ namespace, name, threads, detail: getErrorMessage(error) }, 'failed to change thread count')
  }
}
