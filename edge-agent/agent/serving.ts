// Starts and stops the model server: restores the installed models, opens the HTTP port and runs periodic maintenance.
// Needs neither the hub nor its token.
import type { KeyObject } from 'node:crypto'
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'

import { Hono } from 'hono'
import type { Logger } from 'pino'

import { Journal } from '#federation/process/journal.ts'
import { memoryKills, memoryLimit } from '#federation/process/memory.ts'
import { SerialQueue } from '#federation/serial-queue.ts'

import { AnswerDrift } from './answer-drift.ts'
import { BearerTokens } from './bearer-tokens.ts'
import { Catalogue } from './catalogue.ts'
import { FirstMinutes } from './first-minutes.ts'
import { HubSilence } from './hub-silence.ts'
import { rollBackFailingCanaries } from './local-rollback.ts'
import { downloadFolderOf } from './messages.ts'
import { CarefulLoader } from './model-loader.ts'
import { AgentMetrics } from './metrics.ts'
import { ModelStore } from './model-store.ts'
import { openInference } from './open-inference.ts'
import { openPort, type Port } from './port.ts'
import { RequestBudget } from './request-budget.ts'
import { restoreModels, reviveModels } from './restoring.ts'
import { type Answered, Shadow } from './shadow.ts'
import type { ServingContext } from './companions.ts'
import { UnseenTrials } from './unseen-trials.ts'

export interface ServingOptions {
  readonly keys: readonly KeyObject[]
  /** UID of this pod. */
  readonly pod?: string | undefined
  /** Whether to use a GPU if a working one is available. */
  readonly gpu?: boolean
  /** Directory for models and downloads. */
  readonly stateFolder: string
  /** Address to listen on; defaults to all interfaces. */
  readonly host?: string | undefined
  readonly port: number
  /** Directory with `tls.crt` and `tls.key`. If unset, the port serves plain HTTP. */
  readonly tlsFolder?: string | undefined
  /** Directory with the token files `inference`, `feedback` or both. If unset, authentication is disabled. */
  readonly tokensFolder?: string | undefined
  /** Called once the port is open. */
  readonly onListening?: (port: number) => void
  /** Module that imports worker.ts. */
  readonly threadEntry: URL
  readonly softwareVersion: string
  readonly log: Logger
  readonly signal: AbortSignal
}

const MAXIMUM_BODY_BYTES = 16 * 1024 * 1024
const REVIVE_INTERVAL_MS = 10_000
const CANARY_INTERVAL_MS = 2_000
/** Polled, because the kubelet updates a mounted Secret by swapping symlinks. */
const SECRETS_INTERVAL_MS = 2_000
/** A failed restore may be transient, for example from low memory while all pods of a node start. */
const RESTORE_INTERVAL_MS = 3_600_000
/** A crash loses the drift counts since the last save. */
const SAVE_DRIFT_INTERVAL_MS = 3_600_000

interface ProcessContext extends ServingContext {
  readonly drift: AnswerDrift
  readonly budget: RequestBudget
}

/**
 * Restores the installed models, then serves until `work` settles. Rejects if the port or the state directory is
 * unusable.
 */
export async function whileServing<Outcome>(
  options: ServingOptions,
  work: (context: ServingContext) => Promise<Outcome>,
): Promise<Outcome> {
  const { stateFolder, log, signal } = options
  // Only an out-of-memory kill counts against the model being loaded; an ordinary restart does not.
  const journal = await Journal.open(join(stateFolder, 'journal'), Date.now, memoryKills)
  const drift = new AnswerDrift({ file: join(stateFolder, 'answer-drift.json') })
  await drift.load(log)
  await emptyProfileFolder(options)
  const context = loadingContext(options, journal, drift)
  const { catalogue, store, passes } = context
  // A graceful shutdown must not count as a crash of the models that are loaded or loading.
  const close = async () => {
    context.firstMinutes.close()
    context.trials.close()
    await journal.close()
  }
  const onAbort = () => {
    close().catch((error: unknown) => log.error({ error: String(error) }, 'failed to close the journal'))
  }
  signal.addEventListener('abort', onAbort, { once: true })
  // Keep the counts of installed models that failed to load, because they may load later.
  const saveDrift = async () => await drift.save(await store.models())
  const inTurn = (task: typeof reviveModels) => async () => await passes.run(async () => await task(context))
  const tasks = [
    repeatedly(inTurn(reviveModels), REVIVE_INTERVAL_MS, options),
    repeatedly(inTurn(restoreModels), RESTORE_INTERVAL_MS, options),
    repeatedly(async () => await rollBackFailingCanaries(context), CANARY_INTERVAL_MS, options),
    repeatedly(saveDrift, SAVE_DRIFT_INTERVAL_MS, options),
  ]
  let started = false
  catalogue.expect(await store.models())
  const port = await listen(options, context, () => started)
  try {
    await restoreModels(context)
    started = true
    for (const task of tasks) task.start()
    return await work(context)
  } finally {
    signal.removeEventListener('abort', onAbort)
    await close()
    for (const task of tasks) task.stop()
    port.close()
    await saveDrift().catch((error: unknown) =>
      log.warn({ error: String(error) }, 'failed to persist drift counts'),
    )
    await context.shadow.close()
    await Promise.all(catalogue.all().map(async ({ thread }) => await thread.terminate()))
  }
}

function profileFolderOf({ stateFolder }: ServingOptions): string {
  return join(stateFolder, 'profiles')
}

/** A crash during loading leaves a profile behind. */
async function emptyProfileFolder(options: ServingOptions): Promise<void> {
  try {
    await rm(profileFolderOf(options), { recursive: true, force: true })
    await mkdir(profileFolderOf(options), { recursive: true })
  } catch (error) {
    options.log.warn(
      { error: String(error) },
      'cannot measure the working memory of models; large batches may crash the agent',
    )
  }
}

function loadingContext(options: ServingOptions, journal: Journal, drift: AnswerDrift): ProcessContext {
  const { stateFolder, keys, threadEntry: entry, softwareVersion, pod, log } = options
  const memoryBytes = memoryLimit()
  const store = new ModelStore(join(stateFolder, 'models'), log)
  const catalogue = new Catalogue(drift)
  const circumstances = `${memoryBytes} ${softwareVersion} ${pod}`
  const onLoaded = (reason: string | undefined): void =>
    reason === undefined
      ? log.info('model is running on the GPU')
      : log.warn({ reason }, 'model is running on the CPU')
  const gpu = options.gpu ? { onLoaded } : undefined
  const budget = new RequestBudget(memoryBytes)
  const profileFolder = profileFolderOf(options)
  return {
    drift,
    budget,
    passes: new SerialQueue(),
    store,
    catalogue,
    silence: new HubSilence(),
    shadow: new Shadow({ counts: catalogue.counts, budget, log }),
    keys,
    downloadFolder: downloadFolderOf(stateFolder),
    loader: new CarefulLoader({
      entry,
      journal,
      softwareVersion,
      pod,
      memoryBytes,
      gpu,
      budget,
      profileFolder,
    }),
    firstMinutes: new FirstMinutes({ store, circumstances }),
    trials: new UnseenTrials({ store, circumstances, counts: catalogue.counts }),
    log,
  }
}

async function listen(
  options: ServingOptions,
  context: ProcessContext,
  started: () => boolean,
): Promise<Pick<Port, 'close'>> {
  const { softwareVersion, tokensFolder, log } = options
  const { catalogue, shadow, silence, drift, budget } = context
  const tokens = tokensFolder === undefined ? undefined : await BearerTokens.open(tokensFolder, log)
  const metrics = new AgentMetrics(catalogue, silence)
  const app = new Hono()
  app.get('/healthz', (c) => c.text('ok'))
  app.get('/metrics', async (c) => c.body(await metrics.text(), 200, { 'content-type': metrics.contentType }))
  const onAnswer = (answered: Answered) => {
    shadow.offer(answered)
    drift.add(answered)
  }
  const inference = { catalogue, metrics, onAnswer, softwareVersion, started, budget, tokens }
  app.route('/', openInference({ ...inference, maximumBodyBytes: MAXIMUM_BODY_BYTES }))
  const onEvicted = () => metrics.countRejection('TooManyConnections')
  const port = await openPort(app, { ...options, maximumConnections: budget.maximumConnections, onEvicted })
  const reloadSecrets = async () => {
    await port.reloadCertificate()
    await tokens?.reload()
  }
  const reloading = repeatedly(reloadSecrets, SECRETS_INTERVAL_MS, options)
  reloading.start()
  options.onListening?.(port.number)
  const close = () => {
    reloading.stop()
    port.close()
  }
  return { close }
}

/** Runs a task at an interval, skipping a tick while the previous run is in progress. */
function repeatedly(task: () => Promise<void>, intervalMs: number, { log }: ServingOptions) {
  let timer: NodeJS.Timeout | undefined
  let under = false
  const tick = () => {
    if (under) return
    under = true
    task()
      .catch((error: unknown) => log.error({ error: String(error) }, 'periodic maintenance failed'))
      .finally(() => (under = false))
  }
  return {
    start: () => (timer = setInterval(tick, intervalMs)),
    stop: () => clearInterval(timer),
  }
}
