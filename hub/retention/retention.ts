// Periodically prunes old versions and checks the free space of the hub's volume.
import type { Logger } from 'pino'
import { Gauge, type Registry } from 'prom-client'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { readVolumeUsage, type VolumeUsage } from '#util/files/volume-usage.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'
import type { Model } from '../models/stored-model.ts'
import { selectPrunable } from './select.ts'
import { describeLowSpace } from './volume.ts'

export interface RetentionOptions {
  readonly directory: string
  readonly registry: Registry
  readonly logger: Logger
  /** Time between checks. */
  readonly retentionIntervalMs?: number | undefined
  readonly measureVolume?: ((directory: string) => Promise<VolumeUsage>) | undefined
}

export interface RetentionContext {
  readonly models: { all(): Model[] }
  readonly campaigns: { all(): Campaign[] }
  readonly blobs: BlobStore
  readonly sweep: () => void
  readonly onChange: (model: Model) => void
}

const DEFAULT_INTERVAL_MS = 10_000

/** Returns a function that stops the checks. */
export function startRetention(options: RetentionOptions, context: RetentionContext): () => Promise<void> {
  const { directory, registry, logger, measureVolume = readVolumeUsage } = options
  const { retentionIntervalMs = DEFAULT_INTERVAL_MS } = options
  const gauge = (name: string, help: string): Gauge => new Gauge({ name, help, registers: [registry] })
  const free = gauge('tributary_hub_volume_free_bytes', "Free space on the hub's volume.")
  const size = gauge('tributary_hub_volume_size_bytes', "Size of the hub's volume.")
  const checkVolume = async (): Promise<void> => {
    const volume = await measureVolume(directory)
    free.set(volume.freeBytes)
    size.set(volume.sizeBytes)
    for (const model of context.models.all()) updateWarning(model, volume, context)
  }
  const stopping = new AbortController()
  const run = async (): Promise<void> => {
    while (!stopping.signal.aborted) {
      for (const model of context.models.all()) {
        await model.renewals
          .run(async () => prune(model, context, logger))
          .catch((error: unknown) =>
            logger.error({ err: error, model: model.key }, 'failed to prune versions'),
          )
      }
      await checkVolume().catch((error: unknown) =>
        logger.error({ err: error }, 'failed to check free space'),
      )
      await sleepUnlessAborted(retentionIntervalMs, stopping.signal)
    }
  }
  const running = run()
  return async () => {
    stopping.abort()
    await running
  }
}

async function prune(model: Model, context: RetentionContext, logger: Logger): Promise<void> {
  const records = selectPrunable(model, context.campaigns.all())
  if (records.length === 0) return
  await context.blobs.hold(async () => model.pruneVersions(records))
  logger.info({ model: model.key, versions: records.map(({ version }) => version) }, 'pruned versions')
  context.sweep()
  context.onChange(model)
}

function updateWarning(model: Model, volume: VolumeUsage, { onChange }: RetentionContext): void {
  const warning = describeLowSpace(volume, model.versions)
  if (warning === model.volumeWarning) return
  model.volumeWarning = warning
  onChange(model)
}
