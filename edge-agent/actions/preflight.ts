// The command of a probe that `tributary preflight` has created.
import { raiseOomScore } from '#util/process/oom-score.ts'

import type { TrainFlags } from '../commands.ts'
import { PreflightSettings, readSettings } from '../environment.ts'
import { runProbe } from '../preflight/probe.ts'
import type { Context } from './context.ts'
import { createHubEndpoint } from './hub-endpoint.ts'

export async function preflight(flags: TrainFlags, context: Context): Promise<void> {
  raiseOomScore()
  const settings = readSettings(PreflightSettings, context.environment)
  const { TRIBUTARY_PREFLIGHT: request, TRIBUTARY_DATASET: dataset } = settings
  const hub = await createHubEndpoint(settings, flags.tokenFile, context)
  await runProbe(flags, { hub, request, dataset, now: context.now })
}
