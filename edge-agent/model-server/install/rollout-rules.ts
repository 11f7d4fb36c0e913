// Applies the hub's rollout rules to a desired version. A higher attempt number clears the version's recorded failures.
// A local rollback ends once the hub requests the version and no longer marks it as a canary.
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import type { SwitchRules } from '#federation/wire/generated/tributary.ts'

import type { LoadingContext } from './load.ts'
import { ModelRejectedError } from '../store/rejections.ts'
import { readRolloutState, writeRolloutState } from '../store/rollout-record.ts'

/** @throws ModelRejectedError while a local rollback of the version is in effect */
export async function applyRolloutRules(
  context: LoadingContext,
  manifest: ModelVersionManifest,
  rules: SwitchRules | undefined,
): Promise<void> {
  const { store, catalog } = context
  const before = await readRolloutState(store, manifest)
  const candidate = rules?.candidate === true
  const attempt = rules ? (rules.attempt ?? 0) : before.attempt
  const isRetry = attempt > before.attempt
  const failure = candidate && !isRetry ? before.failure : undefined
  if (isRetry) await clearFailures(context, manifest)
  else if (failure !== before.failure) catalog.counts.reset(manifest)
  if (candidate !== before.candidate || attempt !== before.attempt || failure !== before.failure)
    await writeRolloutState(store, manifest, { candidate, attempt, failure })
  if (failure !== undefined) throw new ModelRejectedError('ModelFailing', failure)
}

async function clearFailures(context: LoadingContext, manifest: ModelVersionManifest): Promise<void> {
  const { catalog, loader, crashGuard, trials, log } = context
  const { namespace, name, version, model } = manifest
  catalog.clearFailure(manifest)
  catalog.counts.reset(manifest)
  await loader.forget?.(model.digest)
  await crashGuard.forget(manifest, model.digest)
  await trials.forget(manifest)
  log.info({ namespace, name, version }, 'retrying model version; earlier failures are cleared')
}
