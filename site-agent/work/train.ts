// Takes part in one campaign, as a training pod does.
import { join } from 'node:path'
import type { Context } from '#edge-agent/actions/context.ts'
import { runTraining, type TrainOptions } from '#edge-agent/trainer/trainer.ts'
import { withExclusiveDir } from '#edge-agent/state-dir/exclusive.ts'
import { getPlanType } from '#federation/campaign-types.ts'
import { getHistoryName } from '#federation/history-dir.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { makeDirectory } from '#util/files/records.ts'
import type { ExecuteWork } from '#edge-agent/trainer/participant/participant.ts'
import { getErrorMessage } from '#util/errors.ts'
import type { SitePaths } from '../state.ts'
import { guardSiteWork } from './guard.ts'
import type { TrainingJob } from './jobs.ts'
import { tellParent } from './parent.ts'
import { startRegisteredTrainer } from './trainer-command.ts'

export async function trainAtSite(
  job: TrainingJob,
  paths: SitePaths,
  context: Context,
  options: Omit<TrainOptions, 'campaign' | 'workFolder'>,
): Promise<string> {
  const { plan, model = '', handover, protection, bytesPerSecond, downloadBytesPerSecond } = job.proposal
  const { isEvaluator } = job.proposal
  const workFolder = join(paths.campaigns, plan.uid)
  const folder = join(paths.agent, 'personal', plan.namespace, model, plan.uid)
  if (handover) await makeDirectory(folder)
  const historyDir = join(paths.history, getHistoryName(plan.modelUid, job.proposal.dataset))
  if (getPlanType(plan).allows.history && !isEvaluator) await makeDirectory(historyDir)
  return await withExclusiveDir(workFolder, { ...options, now: context.now }, async () => {
    await using trainer = job.trainer && (await startRegisteredTrainer(job.trainer, job.files, context))
    const restartIfHung = (error: unknown): never => {
      if (error instanceof TrainingFailure && error.reason === 'TrainerHung') trainer?.restart()
      throw error
    }
    return await runTraining({
      ...options,
      campaign: plan.uid,
      workFolder,
      ...(isEvaluator ? { isEvaluator } : { historyDir }),
      protection,
      retrains: job.proposal.retrains,
      minCount: job.minCount,
      bytesPerSecond,
      downloadBytesPerSecond,
      trainerFolder: trainer?.sharedDir,
      handover: handover && { ...handover, folder },
      guardWork: (execute) =>
        withActivity(guardSiteWork(job, paths, (...work) => execute(...work).catch(restartIfHung))),
    })
  })
}

/** Tells the parent what `tributary site status` should show. */
function withActivity(execute: ExecuteWork): ExecuteWork {
  return (work, key, signal) => {
    const tell = (state: string): void => tellParent(`round ${work.value.round}, ${work.kind}: ${state}`)
    tell('running')
    const reply = execute(work, key, signal)
    reply.then(
      () => tell('done'),
      (error: unknown) => tell(signal.aborted ? 'canceled' : `failed: ${getErrorMessage(error)}`),
    )
    return reply
  }
}
