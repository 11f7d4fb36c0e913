// Rolls back a canary if most of its requests fail. Acts only while the hub is unreachable.
import { isUntrained } from '#federation/artifact/untrained.ts'
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'

import type { ServerContext } from './shadow-models.ts'
import type { StoredVersion } from '../store/store.ts'
import { readOverride } from '../store/local-override.ts'
import { ModelRejectedError } from '../store/rejections.ts'
import { restoreVersion } from './restore.ts'
import { readRolloutState, writeRolloutState } from '../store/rollout-record.ts'
import { checkManifest } from '../store/verify.ts'

/** This is longer than a normal reconnect. */
const OFFLINE_SECONDS = 30

/** Call every few seconds. */
export async function rollBackFailingCanaries(context: ServerContext): Promise<void> {
  const { catalog, silence, passes } = context
  for (const serving of catalog.all()) {
    const recent = catalog.counts.recentFailures(serving.manifest)
    if (!recent || silence.seconds < OFFLINE_SECONDS) continue
    const counts = `${recent.bad} of its last ${recent.total} requests`
    const message = `the version failed ${counts} while the hub was unreachable, and was rolled back locally`
    await passes.run(async () => {
      if (catalog.serving(serving.manifest) === serving) await rollBack(context, serving.manifest, message)
    })
  }
}

async function rollBack(
  context: ServerContext,
  canary: ModelVersionManifest,
  failure: string,
): Promise<void> {
  const { store, catalog, shadow, log } = context
  const state = await readRolloutState(store, canary)
  if (!state.candidate || (await readOverride(store, canary)).heldSinceUnixMs !== undefined) return
  if (context.guard?.holds(canary)) return
  const { namespace, name, version } = canary
  const previous = await findPrevious(context, canary).catch(() => undefined)
  // Reset the counts, so that a failed rollback is not retried until more requests have failed.
  catalog.counts.resetRecent(canary)
  // Unload the shadow model to free its memory.
  if (previous) await shadow.drop(canary)
  if (!previous || (await restoreVersion(context, { namespace, name }, previous)) !== undefined) {
    log.error({ namespace, name, version }, 'canary is failing, but no earlier version can be loaded')
    return
  }
  catalog.recordRejection({ namespace, name, version }, new ModelRejectedError('ModelFailing', failure))
  log.error({ namespace, name, version, to: previous.version, detail: failure }, 'rolled back failing canary')
  await writeRolloutState(store, canary, { ...state, failure })
  await store.setCurrent(canary, previous)
}

async function findPrevious(
  { store, keys }: ServerContext,
  canary: ModelVersionManifest,
): Promise<StoredVersion | undefined> {
  const { namespace, name } = canary
  const stored = (await store.candidates(canary)).find(({ version }) => version < canary.version)
  if (!stored) return undefined
  const manifest = checkManifest(
    await store.readManifest(stored),
    { namespace, name, version: stored.version },
    keys,
  )
  if (isUntrained(manifest)) return undefined
  // Manifests from release 0.1.0 have no UID.
  return manifest.uid === undefined || manifest.uid === canary.uid ? stored : undefined
}
