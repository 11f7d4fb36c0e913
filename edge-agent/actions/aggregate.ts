// The command of an edge controller.
import { mkdir } from 'node:fs/promises'

import { loadKernels } from '#kernels/native-kernels.ts'
import { raiseOomScore } from '#util/process/oom-score.ts'

import { runAggregation } from '../aggregator/aggregator.ts'
import type { AggregateFlags } from '../commands.ts'
import { AggregateSettings, readSettings } from '../environment.ts'
import { withExclusiveDir } from '../state-dir/exclusive.ts'
import { type Context, softwareVersion } from './context.ts'
import { readHost, readNumber } from './flags.ts'
import { createHubEndpoint } from './hub-endpoint.ts'

export async function aggregate(flags: AggregateFlags, context: Context): Promise<string> {
  const { log, random, now } = context
  const { signal } = context.shutdown
  raiseOomScore()
  const settings = readSettings(AggregateSettings, context.environment)
  const options = {
    hub: await createHubEndpoint(settings, flags.tokenFile, context),
    campaign: settings.TRIBUTARY_CAMPAIGN,
    pod: settings.TRIBUTARY_POD_UID,
    zone: settings.TRIBUTARY_TIER,
    nodeAddress: settings.TRIBUTARY_NODE_ADDRESS,
    host: readHost(flags.host),
    port: settings.TRIBUTARY_PORT,
    bytesPerSecond: settings.TRIBUTARY_BYTES_PER_SECOND,
    downloadBytesPerSecond: settings.TRIBUTARY_DOWNLOAD_BYTES_PER_SECOND,
    ...(flags.healthPort !== undefined && {
      healthPort: readNumber('--health-port', flags.healthPort, 65_535),
    }),
    stateFolder: flags.stateFolder,
    kernels: loadKernels().kernels,
    clock: { now },
    softwareVersion,
    log,
    random,
    signal,
  }
  await mkdir(flags.stateFolder, { recursive: true })
  const work = async () => await runAggregation(options)
  return await withExclusiveDir(flags.stateFolder, { log, signal, now }, work)
}
