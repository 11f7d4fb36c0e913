// Starts and stops the background tasks of one model: its rollout, version deltas and exports.
import type { Logger } from 'pino'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import type { WallClock } from '#util/clock.ts'
import { type ManifestsContext, renewManifest } from './version-manifests.ts'
import { ModelDeltas } from './deltas.ts'
import type { Model } from './stored-model.ts'
import type { Exporter } from '../export/exported-version.ts'
import { ExportQueue } from '../export/queue.ts'
import { Rollout, type RolloutContext } from '../rollout/rollout.ts'

interface TasksContext extends ManifestsContext {
  readonly compiler: ModelCompiler
  readonly exporter?: Exporter | undefined
  readonly clock: WallClock
  readonly logger: Logger
  readonly onChange: RolloutContext['onChange']
}

export async function startBackgroundTasks(model: Model, context: TasksContext): Promise<void> {
  const { clock, logger, onChange } = context
  const renew: RolloutContext['renew'] = async (record, floorMs) =>
    renewManifest(context, model, { record, floorMs })
  const onDecided: RolloutContext['onChange'] = (changed, nodes) => {
    onChange(changed, nodes)
    // The pointer follows a rollback, which changes no plan.
    model.exportQueue?.poke()
  }
  model.rollout = await Rollout.load(model, { onChange: onDecided, clock, logger, renew })
  model.rejectedAtStart = model.rollout.outcome?.refused ?? []
  model.deltas = new ModelDeltas(model, { ...context, onChange: (nodes) => onChange(model, nodes) })
  model.exportQueue = await ExportQueue.load(model, { ...context, onChange: () => onChange(model, []) })
}

/** Does not wait for a running admission. The admission sees the aborted signal and stops writing. */
export async function stopModel(model: Model): Promise<void> {
  model.deleted.abort()
  await Promise.all([model.rollout?.stop(), model.deltas?.stop(), model.exportQueue?.stop()])
  await model.renewals.idle()
}
