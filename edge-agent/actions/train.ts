// The command of a training pod.
import { mkdir } from 'node:fs/promises'

import { markScratch } from '#util/files/scratch.ts'
import { raiseOomScore } from '#util/process/oom-score.ts'

import type { TrainFlags } from '../commands.ts'
import { readProtectionSettings, readSettings, TrainSettings } from '../environment.ts'
import { checkPrepared } from '../state-dir/deleted-dir.ts'
import { withExclusiveDir } from '../state-dir/exclusive.ts'
import { runTraining, type TrainOptions } from '../trainer/trainer.ts'
import { type Context, softwareVersion } from './context.ts'
import { createHubEndpoint } from './hub-endpoint.ts'

export async function train(flags: TrainFlags, context: Context): Promise<string> {
  const { entry, log, random, now } = context
  const { signal } = context.shutdown
  raiseOomScore()
  const settings = readSettings(TrainSettings, context.environment)
  using _scratch = settings.TRIBUTARY_WORK_IS_SCRATCH && markScratch(flags.workFolder)
  await mkdir(flags.workFolder, { recursive: true })
  await checkPrepared(flags.workFolder)
  const modelUid = settings.TRIBUTARY_HANDOVER_MODEL
  const everyRound = settings.TRIBUTARY_HANDOVER_EVERY_ROUND === 'true'
  const options: TrainOptions = {
    hub: await createHubEndpoint(settings, flags.tokenFile, context),
    campaign: settings.TRIBUTARY_CAMPAIGN,
    node: settings.TRIBUTARY_NODE_NAME,
    pod: settings.TRIBUTARY_POD_UID,
    dataset: settings.TRIBUTARY_DATASET,
    bytesPerSecond: settings.TRIBUTARY_BYTES_PER_SECOND,
    downloadBytesPerSecond: settings.TRIBUTARY_DOWNLOAD_BYTES_PER_SECOND,
    dataFolder: flags.dataFolder,
    workFolder: flags.workFolder,
    historyDir: settings.TRIBUTARY_HISTORY === undefined ? undefined : flags.historyFolder,
    trainerFolder: flags.trainerFolder ?? settings.TRIBUTARY_TRAINER,
    handover: modelUid === undefined ? undefined : { folder: flags.handoverFolder, modelUid, everyRound },
    retrains: settings.TRIBUTARY_RETRAINS === 'true',
    isEvaluator: settings.TRIBUTARY_EVALUATOR === 'true',
    ...readProtectionSettings(flags.protection, settings),
    threadEntry: entry,
    shardEntry: entry,
    softwareVersion,
    log,
    random,
    signal,
  }
  const work = async () => await runTraining(options)
  return await withExclusiveDir(flags.workFolder, { log, signal, now }, work)
}
