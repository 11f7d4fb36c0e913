// Starts and stops the model server: restores the installed models, opens the HTTP port and runs periodic maintenance.
// Needs neither the hub nor its token.
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'

import { Hono } from 'hono'
import type { Logger } from 'pino'
import type { Registry } from 'prom-client'

import { CrashJournal } from '#util/process/crash-journal.ts'
import { memoryKills, memoryLimit } from '#util/process/memory.ts'
import { SerialQueue } from '#util/serial-queue.ts'

import { PredictionDrift } from './monitoring/prediction-drift.ts'
import { BearerTokens } from './http/bearer-tokens.ts'
import { Catalog } from './install/catalog.ts'
import { CrashLoopGuard } from './install/crash-loop-guard.ts'
import { Predecessor } from './handover/predecessor.ts'
import { createReadySignal } from './handover/ready-signal.ts'
import { HandoverOffer } from './handover/successor.ts'
import { PodReadiness } from './install/readiness.ts'
import { listDatedModels } from './store/creation-times.ts'
import { HubSilence } from './monitoring/hub-silence.ts'
import { rollBackFailingCanaries } from './install/local-rollback.ts'
import { refreshPersonalModels, tidyPersonalParameters } from './install/personal-refresh.ts'
import { PersonalModels } from './personal/personal-models.ts'
import { PersonalStore } from './personal/personal-store.ts'
import { getDownloadDir } from './sync-protocol.ts'
import { IsolatedLoader } from './runtime/loader.ts'
import { MediaDecoder } from './media/decoder.ts'
import { AgentMetrics } from './monitoring/metrics.ts'
import { ModelStore } from './store/store.ts'
import { type ModelName, modelKey, type TrustedKeys } from './store/verify.ts'
import { TfliteFiles } from './store/tflite-files.ts'
import { createInferenceApi } from './http/api.ts'
import { createPort, type Port } from './http/listener.ts'
import { RequestBudget } from './http/request-budget.ts'
import {
  listCurrentVersions,
  restoreModels,
  reloadChangedModels,
  reloadDeadModels,
} from './install/restore.ts'
import { type CompletedInference, ShadowRunner } from './monitoring/shadow-runner.ts'
import type { ServerContext } from './install/shadow-models.ts'
import { ShadowTrials } from './install/shadow-trials.ts'
import type { VersionGuard } from './install/version-guard.ts'
import { listenForCollector } from './http/collector-socket.ts'
import { readSettings } from './store/serving-settings.ts'

export interface ServerOptions {
  readonly keys: TrustedKeys
  /** UID of this pod. */
  readonly pod?: string | undefined
  /** Whether to use a GPU if a working one is available. */
  readonly gpu?: boolean
  /** Whether this agent starts beside the running one and takes over its port, and later hands it over itself. */
  readonly surge?: boolean
  readonly stateFolder: string
  /** Address to listen on; defaults to all interfaces. */
  readonly host?: string | undefined
  readonly port: number
  /** Directory with `tls.crt` and `tls.key`. If unset, the port serves plain HTTP. */
  readonly tlsFolder?: string | undefined
  /** Directory with the token files `inference`, `feedback` or both. If unset, authentication is disabled. */
  readonly tokensFolder?: string | undefined
  /** A model without which the server is not ready. */
  readonly required?: ModelName
  /** Holds further metrics for /metrics. */
  readonly registry?: Registry
  /** How long requests in progress may take to finish at shutdown. */
  readonly drainMs?: number
  /** Models whose .tflite form the port provides: `<namespace>/<name>` or `<namespace>/*`. */
  readonly tfliteDownloads?: readonly string[] | undefined
  readonly guard?: VersionGuard | undefined
  readonly onListening?: (port: number) => void
  /** Module that imports worker.ts. */
  readonly threadEntry: URL
  readonly softwareVersion: string
  readonly log: Logger
  readonly signal: AbortSignal
}

const MAX_BODY_BYTES = 16 * 1024 * 1024
const RELOAD_INTERVAL_MS = 10_000
const CANARY_INTERVAL_MS = 2_000
const HANDOVER_INTERVAL_MS = 2_000
const READINESS_INTERVAL_MS = 2_000
/** Secrets are polled, because the kubelet updates a mounted Secret by swapping symlinks. */
const SECRETS_INTERVAL_MS = 2_000
/** Retry failed restores. The cause may be temporary, such as low memory while a node's pods all start. */
const RESTORE_INTERVAL_MS = 3_600_000
/** A crash loses the drift counts since the last save. */
const SAVE_DRIFT_INTERVAL_MS = 3_600_000

interface ProcessContext extends ServerContext {
  readonly drift: PredictionDrift
  readonly budget: RequestBudget
  readonly decoder: MediaDecoder
  readonly personal: PersonalModels
  readonly readiness: PodReadiness
  readonly signalReady: () => Promise<void>
}

/** Restores the installed models and serves until `work` ends. Rejects if the port or directory is unusable. */
export async function withServer<Outcome>(
  options: ServerOptions,
  work: (context: ServerContext) => Promise<Outcome>,
): Promise<Outcome> {
  const { stateFolder, log, signal } = options
  const predecessor = options.surge ? await Predecessor.find(options) : undefined
  // Only an out-of-memory kill is blamed on the model being loaded; an ordinary restart is not.
  const journal = await CrashJournal.open(join(stateFolder, 'journal'), Date.now, memoryKills)
  const drift = new PredictionDrift({ file: join(stateFolder, 'answer-drift.json') })
  await drift.load(log)
  await prepareProfileDir(options, { isShared: predecessor !== undefined })
  const replaced = new AbortController()
  const context = { ...createContext(options, journal, drift), replaced: replaced.signal }
  const { catalog, store, passes } = context
  // A graceful shutdown must not count as a crash of the models that are loaded or loading.
  const close = async () => {
    context.crashGuard.close()
    context.trials.close()
    await journal.close()
  }
  const onAbort = () => {
    close().catch((error: unknown) => log.error({ error: String(error) }, 'failed to close the journal'))
  }
  signal.addEventListener('abort', onAbort, { once: true })
  // Keep the drift counts of installed models that failed to load, because they may load later.
  const saveDrift = async () => await drift.save(await store.models())
  const save = async () =>
    await saveDrift().catch((error: unknown) =>
      log.warn({ error: String(error) }, 'failed to persist drift counts'),
    )
  const tasks = [
    ...createModelTasks(context, options),
    createPeriodicTask(save, SAVE_DRIFT_INTERVAL_MS, options),
  ]
  const retire = async () => {
    replaced.abort()
    for (const task of tasks) task.stop()
    await close()
  }
  catalog.expect(await listDatedModels(store))
  for (const model of await store.models())
    catalog.conversions.set(modelKey(model), (await readSettings(store, model)).conversions ?? '')
  if (options.required) catalog.require(options.required)
  const { port, reloading } = await createApiPort(options, context)
  if (!predecessor) await port.listen()
  reloading.start()
  options.onListening?.(port.number)
  const offer = options.surge
    ? new HandoverOffer({ ...options, address: options, port, passes, save, retire })
    : undefined
  let ownsState = !predecessor
  try {
    await start(context, port, predecessor)
    ownsState = true
    for (const task of tasks) task.start()
    await offer?.open()
    await updateReadiness(context)
    return await Promise.race([work(context), ...(offer ? [offer.failure] : [])])
  } finally {
    signal.removeEventListener('abort', onAbort)
    ownsState &&= !replaced.signal.aborted
    await retire()
    reloading.stop()
    await (offer ? offer.close() : port.close(options.drainMs))
    if (ownsState) await save()
    await context.shadow.close()
    await context.decoder.close()
    await Promise.all(catalog.all().map(async ({ thread }) => await thread.terminate()))
  }
}

/** Loads the installed models, and then replaces the running agent, if any. */
async function start(
  context: ProcessContext,
  port: Port,
  predecessor: Predecessor | undefined,
): Promise<void> {
  const { catalog, store, drift, readiness, signalReady, log } = context
  const versions = await listCurrentVersions(context)
  await restoreModels(context)
  await readiness.update()
  const catchUp = async () => {
    await drift.load(log)
    catalog.expect(await listDatedModels(store))
    await reloadChangedModels(context, versions)
  }
  await predecessor?.replace({ port, missing: readiness.missing, signalReady, catchUp })
}

async function updateReadiness({ readiness, signalReady }: ProcessContext): Promise<void> {
  await readiness.update()
  if (readiness.isReady) await signalReady()
}

function createModelTasks(context: ProcessContext, options: ServerOptions) {
  const serialized = (task: (context: ProcessContext) => Promise<void>, intervalMs: number) =>
    createPeriodicTask(
      async () => await context.passes.run(async () => await task(context)),
      intervalMs,
      options,
    )
  return [
    serialized(reloadDeadModels, RELOAD_INTERVAL_MS),
    serialized(updateReadiness, READINESS_INTERVAL_MS),
    serialized(restoreModels, RESTORE_INTERVAL_MS),
    serialized(refreshPersonalModels, HANDOVER_INTERVAL_MS),
    serialized(async () => await refreshPersonalModels(context, true), RESTORE_INTERVAL_MS),
    serialized(async () => await tidyPersonalParameters(context, Date.now), RELOAD_INTERVAL_MS),
    createPeriodicTask(async () => await rollBackFailingCanaries(context), CANARY_INTERVAL_MS, options),
  ]
}

function getProfileDir({ stateFolder }: ServerOptions): string {
  return join(stateFolder, 'profiles')
}

/** A crash while a model is loading leaves an ONNX Runtime profile behind. Another agent may be writing one. */
async function prepareProfileDir(options: ServerOptions, { isShared }: { isShared: boolean }): Promise<void> {
  try {
    if (!isShared) await rm(getProfileDir(options), { recursive: true, force: true })
    await mkdir(getProfileDir(options), { recursive: true })
  } catch (error) {
    options.log.warn(
      { error: String(error) },
      'cannot measure the working memory of models; large batches may crash the agent',
    )
  }
}

function createContext(
  options: ServerOptions,
  journal: CrashJournal,
  drift: PredictionDrift,
): ProcessContext {
  const { stateFolder, keys, threadEntry: entry, softwareVersion, pod, log } = options
  const memoryBytes = memoryLimit()
  const store = new ModelStore(join(stateFolder, 'models'), log)
  const catalog = new Catalog(drift, keys)
  options.guard?.watch(catalog)
  const circumstances = `${memoryBytes} ${softwareVersion} ${pod}`
  const onLoaded = (reason: string | undefined): void =>
    reason === undefined
      ? log.info('model is running on the GPU')
      : log.warn({ reason }, 'model is running on the CPU')
  const gpu = options.gpu ? { onLoaded } : undefined
  const budget = new RequestBudget(memoryBytes)
  const decoder = new MediaDecoder(entry, { log })
  const profileFolder = getProfileDir(options)
  const loader = new IsolatedLoader({
    entry,
    journal,
    softwareVersion,
    pod,
    memoryBytes,
    gpu,
    budget,
    profileFolder,
  })
  return {
    drift,
    budget,
    decoder,
    passes: new SerialQueue(),
    readiness: new PodReadiness({ store, catalog, log }),
    signalReady: options.surge ? createReadySignal(pod) : async () => await Promise.resolve(),
    store,
    catalog,
    silence: new HubSilence(),
    shadow: new ShadowRunner({ counts: catalog.counts, budget, decoder, log }),
    keys,
    guard: options.guard,
    downloadFolder: getDownloadDir(stateFolder),
    loader,
    personal: new PersonalModels({
      store: new PersonalStore(join(stateFolder, 'personal'), store),
      loader,
      log,
    }),
    crashGuard: new CrashLoopGuard({ store, circumstances }),
    trials: new ShadowTrials({ store, circumstances, counts: catalog.counts }),
    log,
  }
}

async function createApiPort(options: ServerOptions, context: ProcessContext) {
  const { softwareVersion, tokensFolder, log } = options
  const { catalog, shadow, silence, drift, budget, decoder, readiness } = context
  const tokens = tokensFolder === undefined ? undefined : await BearerTokens.open(tokensFolder, log)
  const metrics = new AgentMetrics(catalog, silence, options.registry)
  const app = new Hono()
  app.get('/healthz', (c) => c.text('ok'))
  app.get('/metrics', async (c) => c.body(await metrics.text(), 200, { 'content-type': metrics.contentType }))
  const onInference = (completed: CompletedInference) => {
    shadow.mirror(completed)
    drift.add(completed)
  }
  const inference = {
    catalog,
    metrics,
    onInference,
    softwareVersion,
    started: () => readiness.hasStarted,
    isPodReady: () => readiness.isReady,
    budget,
    decoder,
    tokens,
    maximumBodyBytes: MAX_BODY_BYTES,
    tfliteDownloads: { allowed: options.tfliteDownloads ?? [], files: new TfliteFiles(context) },
  }
  const api = createInferenceApi(inference)
  app.route('/', api)
  if (options.guard) await listenForCollector(options.guard, inference, options.signal)
  const onEvicted = () => metrics.countRejection('TooManyConnections')
  const { maximumConnections } = budget
  const port = await createPort(app, { ...options, maximumConnections, onEvicted, shortcut: api.shortcut })
  const reloadSecrets = async () => {
    await port.reloadCertificate()
    await tokens?.reload()
  }
  return { port, reloading: createPeriodicTask(reloadSecrets, SECRETS_INTERVAL_MS, options) }
}

/** Runs a task at an interval, skipping a tick while the previous run is in progress. */
function createPeriodicTask(task: () => Promise<void>, intervalMs: number, { log }: ServerOptions) {
  let timer: NodeJS.Timeout | undefined
  let isRunning = false
  const tick = () => {
    if (isRunning) return
    isRunning = true
    task()
      .catch((error: unknown) => log.error({ error: String(error) }, 'periodic maintenance failed'))
      .finally(() => (isRunning = false))
  }
  return {
    start: () => (timer = setInterval(tick, intervalMs)),
    stop: () => clearInterval(timer),
  }
}
