// Finds the untrained versions among those that 0.6.0 or older has imported, and signs that into their manifests.
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { Logger } from 'pino'
import type { Model } from './stored-model.ts'
import { resignVersion } from './version-manifests.ts'
import type { PublisherContext } from './version-publisher.ts'

/** Never rejects. What fails is repeated when the hub starts again. */
export async function markUntrained(
  context: PublisherContext & { readonly logger: Logger },
  models: readonly Model[],
): Promise<void> {
  for (const model of models) {
    for (const record of model.versions.filter((each) => each.parentDigest === '' && !each.untrained)) {
      await mark(context, model, record).catch((error: unknown) => {
        const fields = { err: error, model: model.key, version: record.version }
        if (!model.deleted.signal.aborted)
          context.logger.warn(fields, 'failed to check whether a version is trained')
      })
    }
  }
}

async function mark(
  context: PublisherContext,
  model: Model,
  { version, digest }: VersionRecord,
): Promise<void> {
  const { blobs, compiler, registry } = context
  const { signal } = model.deleted
  const untrained = await compiler.inspect(blobs.path(digest), model.plan.data, signal)
  // Versions are pruned and re-signed in this queue.
  await model.renewals.run(async () => {
    const stored = model.versions.find((each) => each.version === version && each.digest === digest)
    if (!stored || signal.aborted) return
    const record = { ...stored, untrained }
    await blobs.hold(async () =>
      model.replaceVersion(untrained.length > 0 ? await resignVersion(context, model, record) : record),
    )
  })
  if (untrained.length > 0) registry.notify(model, model.plan.servingNodes)
}
