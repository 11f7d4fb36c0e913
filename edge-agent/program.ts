// Implements the edge commands with lazy imports. Training pods run `train`, edge controllers run `aggregate`, and
// collectors run `collect`. An agent's two pods run `serve` and `fetch`; `agent` runs both in one process.
import { mkdir } from 'node:fs/promises'
import { flushCompileCache } from 'node:module'
import { isIP } from 'node:net'
import { dirname, join } from 'node:path'

import { destination, type Logger, pino } from 'pino'

import { LOG_FORMAT } from '#lib/log.ts'
import { getErrorMessage } from '#lib/errors.ts'
import { raiseOomScore } from '#lib/process/oom-score.ts'
import { followFiles } from '#lib/files/follow.ts'
import { parseCertificates, parsePublicKeys } from '#lib/pem.ts'
import { HUB_CA_FILE } from '#federation/wire/protocol.ts'
import { type HubEndpoint, formatHubAddress } from '#federation/wire/endpoint.ts'
import { PodToken } from '#federation/wire/token.ts'

import packageDescription from '../package.json' with { type: 'json' }
import type { ServerOptions } from './server/lifecycle.ts'
import {
  type Actions,
  type AggregateFlags,
  type CollectFlags,
  type CommonFlags,
  type FetchFlags,
  type PrepareFlags,
  type ServeFlags,
  type TrainFlags,
  createCli,
} from './commands.ts'
import { TokenExpiredError, runAndExit } from './shutdown.ts'
import {
  AggregateSettings,
  AgentSettings,
  CollectSettings,
  FetchSettings,
  PreflightSettings,
  PrepareSettings,
  ServingSettings,
  TrainSettings,
  readProtectionSettings,
  readProxy,
  readPublicKeys,
  readSettings,
} from './environment.ts'
import { disableOptimizers, returnUnusedMemory } from './footprint.ts'
import type { TrainOptions } from './trainer/trainer.ts'
import { SettingsError } from './settings-error.ts'
import { checkPrepared } from './state-dir/deleted-dir.ts'

export interface Dependencies {
  /** The entry file for worker threads and child processes, each of which runs one of EDGE_ROLES. */
  readonly entry: URL
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly now: () => number
  /** Uniform in [0, 1). */
  readonly random: () => number
}

interface Context extends Dependencies {
  readonly log: Logger
  /** Aborted to shut the process down, for example on a signal or an expired token. */
  readonly shutdown: AbortController
}

const softwareVersion = packageDescription.version

/** @param args command-line arguments, without the program name */
export async function runEdgeProgram(args: readonly string[], dependencies: Dependencies): Promise<void> {
  // Log synchronously: a killed process would otherwise lose its last lines.
  const log = pino({ ...LOG_FORMAT, name: 'tributary-edge' }, destination({ sync: true }))
  const toAction =
    <Flags extends CommonFlags>(command: (flags: Flags, context: Context) => Promise<unknown>) =>
    async (flags: Flags): Promise<void> => {
      returnUnusedMemory()
      const { terminationLog } = flags
      const work = async (shutdown: AbortController) =>
        await command(flags, { ...dependencies, log, shutdown })
      await runAndExit(work, { log, terminationLog })
    }
  const program = createCli(softwareVersion, {
    train: toAction(train),
    preflight: toAction(preflight),
    prepare: toAction(prepare),
    serve: toAction(serve),
    fetch: toAction(fetchModels),
    agent: toAction(agent),
    aggregate: toAction(aggregate),
    collect: toAction(collect),
    override: async (...overrideArgs) => await runOverrideCommand(overrideArgs, dependencies),
  })
  await program.parseAsync(args, { from: 'user' })
}

async function createHubEndpoint(
  settings: Pick<TrainSettings, 'TRIBUTARY_HUB_ADDRESS' | 'TRIBUTARY_HUB_CA' | 'TRIBUTARY_POD_UID'>,
  tokenFile: string,
  { environment, log, shutdown }: Context,
): Promise<HubEndpoint> {
  const address = settings.TRIBUTARY_HUB_ADDRESS
  const authorities = await followFiles({
    what: "the list of the hub's CAs",
    paths: [join(dirname(tokenFile), HUB_CA_FILE)],
    parse: (pem) => parseCertificates(pem).join(''),
    fallback: settings.TRIBUTARY_HUB_CA,
    log,
    signal: shutdown.signal,
  })
  const token = new PodToken(tokenFile, { podUid: settings.TRIBUTARY_POD_UID })
  const onRefused = async () => {
    const reason = await token.reasonToExit()
    if (reason !== undefined) shutdown.abort(new TokenExpiredError(reason))
  }
  return {
    ...address,
    get authority() {
      return authorities.get()
    },
    proxy: readProxy(address, environment),
    readToken: async () => await token.read(),
    onTokenRejected: () => {
      onRefused().catch((error: unknown) => log.warn({ error: String(error) }, 'failed to read the token'))
    },
  }
}

async function train(flags: TrainFlags, context: Context): Promise<string> {
  const { entry, log, random, now } = context
  const { signal } = context.shutdown
  raiseOomScore()
  const settings = readSettings(TrainSettings, context.environment)
  const { runTraining } = await import('./trainer/trainer.ts')
  const { withExclusiveDir } = await import('./state-dir/exclusive.ts')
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
    trainerFolder: flags.trainerFolder ?? settings.TRIBUTARY_TRAINER,
    handover: modelUid === undefined ? undefined : { folder: flags.handoverFolder, modelUid, everyRound },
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

async function preflight(flags: TrainFlags, context: Context): Promise<void> {
  raiseOomScore()
  const settings = readSettings(PreflightSettings, context.environment)
  const { runProbe } = await import('./preflight/probe.ts')
  const { TRIBUTARY_PREFLIGHT: request, TRIBUTARY_DATASET: dataset } = settings
  const hub = await createHubEndpoint(settings, flags.tokenFile, context)
  await runProbe(flags, { hub, request, dataset, now: context.now })
}

async function prepare(flags: PrepareFlags, context: Context): Promise<string> {
  const owner = readNumber('--owner', flags.owner, 0xffff_fffe)
  const folder = await prepareFolder(flags, owner, context)
  if (flags.identity) {
    const { reportIdentityKey } = await import('./state-dir/identity.ts')
    await reportIdentityKey(folder, owner, flags.terminationLog)
  }
  return folder
}

async function prepareFolder(
  flags: PrepareFlags,
  owner: number,
  { environment, log, now }: Context,
): Promise<string> {
  const { ensureOwnedDir, prepareCampaignDir, shareDir } = await import('./state-dir/prepare.ts')
  if (flags.handoverFolder !== undefined) await shareDir(flags.handoverFolder, owner)
  if (flags.folder !== undefined) return await ensureOwnedDir(flags.folder, owner)
  const settings = readSettings(PrepareSettings, environment)
  const { TRIBUTARY_CAMPAIGN: campaign, TRIBUTARY_DELETED_CAMPAIGNS: deleted = [] } = settings
  const keepDays = readNumber('--keep-days', flags.keepDays, 36_500)
  const { campaignsFolder } = flags
  return await prepareCampaignDir({ campaignsFolder, campaign, deleted, owner, keepDays, now: now(), log })
}

async function readServerOptions(
  flags: ServeFlags,
  { entry, environment, log, shutdown }: Context,
): Promise<ServerOptions> {
  const settings = readSettings(ServingSettings, environment)
  const keys = await followFiles({
    what: 'the list of signing keys',
    paths: [settings.TRIBUTARY_SIGNING_PUBLIC_KEY_FILE ?? []].flat(),
    parse: parsePublicKeys,
    fallback: readPublicKeys(settings.TRIBUTARY_SIGNING_PUBLIC_KEY),
    log,
    signal: shutdown.signal,
  })
  return {
    keys: keys.get,
    pod: settings.TRIBUTARY_POD_UID,
    gpu: settings.TRIBUTARY_GPU === 'true',
    tfliteDownloads: settings.TRIBUTARY_TFLITE_DOWNLOADS?.split(','),
    stateFolder: flags.stateFolder,
    host: readHost(flags.host),
    port: readNumber('--port', flags.port, 65_535),
    tlsFolder: flags.tlsFolder,
    tokensFolder: flags.tokensFolder,
    threadEntry: entry,
    softwareVersion,
    log,
    signal: shutdown.signal,
  }
}

async function serve(flags: ServeFlags, context: Context): Promise<never> {
  const options = await readServerOptions(flags, context)
  const { runServer } = await import('./server/start.ts')
  return await runServer(options)
}

async function fetchModels(flags: FetchFlags, context: Context): Promise<never> {
  disableOptimizers()
  const settings = readSettings(FetchSettings, context.environment)
  const hub = await createHubEndpoint(settings, flags.tokenFile, context)
  const { runFetcher } = await import('./fetcher/start.ts')
  const dirs = { stateFolder: flags.stateFolder, powerSupplyDir: settings.TRIBUTARY_POWER_SUPPLY_DIR }
  const { log, random, shutdown } = context
  return await runFetcher({ hub, ...dirs, softwareVersion, log, random, signal: shutdown.signal })
}

async function agent(flags: ServeFlags & FetchFlags, context: Context): Promise<never> {
  const settings = readSettings(AgentSettings, context.environment)
  const hub = await createHubEndpoint(settings, flags.tokenFile, context)
  const { runAgent } = await import('./fetcher/single-process.ts')
  // In a local run, the training pods start next and load much of the same code.
  flushCompileCache()
  const fetching = { hub, random: context.random, powerSupplyDir: settings.TRIBUTARY_POWER_SUPPLY_DIR }
  return await runAgent({ ...(await readServerOptions(flags, context)), ...fetching })
}

async function aggregate(flags: AggregateFlags, context: Context): Promise<string> {
  const { log, random, now } = context
  const { signal } = context.shutdown
  raiseOomScore()
  const settings = readSettings(AggregateSettings, context.environment)
  const { runAggregation } = await import('./aggregator/aggregator.ts')
  const { loadKernels } = await import('#kernels/native-kernels.ts')
  const { withExclusiveDir } = await import('./state-dir/exclusive.ts')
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

async function collect(flags: CollectFlags, context: Context): Promise<never> {
  const { entry, environment, log, random, now, shutdown } = context
  const settings = readSettings(CollectSettings, environment)
  const { parseCollectorConfig } = await import('./collector/configuration.ts')
  const { runCollector } = await import('./collector/start.ts')
  const { withExclusiveDir } = await import('./state-dir/exclusive.ts')
  const { readingsFolder, secretsFolder, certificatesFolder, tokenFile } = flags
  const { signal } = shutdown
  const options = {
    configuration: parseCollectorConfig(settings.TRIBUTARY_COLLECTION),
    profile: settings.TRIBUTARY_PROFILE,
    node: settings.TRIBUTARY_NODE_NAME,
    hub: await createHubEndpoint(settings, tokenFile, context),
    agent: `http://${formatHubAddress({ host: settings.TRIBUTARY_NODE_ADDRESS, port: settings.TRIBUTARY_AGENT_PORT })}`,
    readingsFolder,
    secretsFolder,
    certificatesFolder,
    threadEntry: entry,
    softwareVersion,
    log,
    now,
    random,
    signal,
  }
  await mkdir(readingsFolder, { recursive: true })
  return await withExclusiveDir(readingsFolder, { log, signal, now }, async () => await runCollector(options))
}

async function runOverrideCommand(
  [command, path, { stateFolder }]: Parameters<Actions['override']>,
  { now }: Dependencies,
): Promise<void> {
  const { applyOverride } = await import('./server/store/local-override.ts')
  const { ModelStore } = await import('./server/store/store.ts')
  try {
    const store = new ModelStore(join(stateFolder, 'models'))
    process.stdout.write(`${await applyOverride(store, { command, path, nowMs: now() })}\n`)
  } catch (error) {
    process.stderr.write(`${getErrorMessage(error)}\n`)
    process.exitCode = 1
  }
}

function readNumber(flag: string, text: string, maximum: number): number {
  if (/^\d{1,10}$/.test(text) && Number(text) <= maximum) return Number(text)
  throw new SettingsError(`${flag} ${text}: expected a number from 0 to ${maximum}`)
}

function readHost(address: string | undefined): string | undefined {
  if (address === undefined || isIP(address) !== 0) return address
  throw new SettingsError(`--host ${address}: expected an IP address of this machine, such as 127.0.0.1`)
}
