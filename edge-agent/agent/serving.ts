// What serves on a node: the models that are installed there, answered over HTTP, and loaded again when their thread
// dies. It needs no hub and no token; whoever has them brings further versions to its installer.
import type { KeyObject } from 'node:crypto'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'

import { type ServerType, serve } from '@hono/node-server'
import { Hono } from 'hono'
import type { Logger } from 'pino'

import { Journal } from '#federation/process/journal.ts'
import { memoryLimit } from '#federation/process/memory.ts'

import { AnswerDrift } from './answer-drift.ts'
import { Catalogue } from './catalogue.ts'
import { FirstMinutes } from './first-minutes.ts'
import { HubSilence } from './hub-silence.ts'
import { downloadFolderOf } from './messages.ts'
import { CarefulLoader } from './model-loader.ts'
import { AgentMetrics } from './metrics.ts'
import { ModelStore } from './model-store.ts'
import { openInference } from './open-inference.ts'
import { restoreModels, reviveModels } from './restoring.ts'
import { type Answered, Shadow } from './shadow.ts'
import type { ServingContext } from './companions.ts'
import { UnseenTrials } from './unseen-trials.ts'

export interface ServingOptions {
  readonly keys: readonly KeyObject[]
  /** UID of the own pod. */
  readonly pod?: string | undefined
  /** Whether models answer on a GPU where one works. */
  readonly gpu?: boolean
  /** Keeps models and downloads. */
  readonly stateFolder: string
  /** Address to listen on; all unless given. */
  readonly host?: string | undefined
  readonly port: number
  /** Called once the port is open. */
  readonly onListening?: (port: number) => void
  /** Module that imports thread.ts. */
  readonly threadEntry: URL
  readonly softwareVersion: string
  readonly log: Logger
  readonly signal: AbortSignal
}

const MAXIMUM_BODY_BYTES = 16 * 1024 * 1024
const REVIVE_INTERVAL_MS = 10_000
/** What an installed model was refused for may pass, such as a lack of memory while all pods of a node start. */
const RESTORE_INTERVAL_MS = 3_600_000
/** A crash loses what was counted since. */
const SAVE_DRIFT_INTERVAL_MS = 3_600_000

/**
 * Serves for as long as the work takes, which starts once the installed models answer.
 * Rejects when the port or the state folder cannot be used.
 */
export async function whileServing<Outcome>(
  options: ServingOptions,
  work: (context: ServingContext) => Promise<Outcome>,
): Promise<Outcome> {
  const { stateFolder, log, signal } = options
  const journal = await Journal.open(join(stateFolder, 'journal'), Date.now)
  const drift = new AnswerDrift({ file: join(stateFolder, 'answer-drift.json') })
  await drift.load()
  const context = loadingContext(options, journal, drift)
  // What is loaded, or being loaded, when the process is told to end did not end it.
  const close = () => {
    Promise.all([journal.close(), context.firstMinutes.close(), context.trials.close()]).catch(
      (error: unknown) => log.error({ error: String(error) }, 'closing the journal failed'),
    )
  }
  signal.addEventListener('abort', close, { once: true })
  const { catalogue, store } = context
  const revive = repeatedly(async () => await reviveModels(context), REVIVE_INTERVAL_MS, options)
  const restore = repeatedly(async () => await restoreModels(context), RESTORE_INTERVAL_MS, options)
  // Also of installed models that cannot be loaded for now: they may be later.
  const saveDrift = async () => await drift.save(await store.models())
  const saving = repeatedly(saveDrift, SAVE_DRIFT_INTERVAL_MS, options)
  let started = false
  const server = await listen(
    servingApp(options, { ...context, drift }, () => started),
    options,
  )
  try {
    await restoreModels(context)
    started = true
    revive.start()
    restore.start()
    saving.start()
    return await work(context)
  } finally {
    signal.removeEventListener('abort', close)
    await Promise.all([journal.close(), context.firstMinutes.close(), context.trials.close()])
    revive.stop()
    restore.stop()
    saving.stop()
    server.close()
    await saveDrift().catch((error: unknown) =>
      log.warn({ error: String(error) }, 'counts of answers are lost'),
    )
    await context.shadow.close()
    await Promise.all(catalogue.all().map(async ({ thread }) => await thread.terminate()))
  }
}

function loadingContext(options: ServingOptions, journal: Journal, drift: AnswerDrift): ServingContext {
  const { stateFolder, keys, threadEntry: entry, softwareVersion, pod, log } = options
  const memoryBytes = memoryLimit()
  const store = new ModelStore(join(stateFolder, 'models'))
  const catalogue = new Catalogue(drift)
  const circumstances = `${memoryBytes} ${softwareVersion} ${pod}`
  const onLoaded = (reason: string | undefined): void =>
    reason === undefined
      ? log.info('the model answers on the GPU')
      : log.warn({ reason }, 'the model answers on the CPU')
  const gpu = options.gpu ? { onLoaded } : undefined
  return {
    store,
    catalogue,
    silence: new HubSilence(),
    shadow: new Shadow({ counts: catalogue.counts, log }),
    keys,
    downloadFolder: downloadFolderOf(stateFolder),
    loader: new CarefulLoader({ entry, journal, softwareVersion, pod, memoryBytes, gpu }),
    firstMinutes: new FirstMinutes({ store, circumstances }),
    trials: new UnseenTrials({ store, circumstances, counts: catalogue.counts }),
    log,
  }
}

function servingApp(
  { softwareVersion }: ServingOptions,
  { catalogue, shadow, silence, drift }: ServingContext & { drift: AnswerDrift },
  started: () => boolean,
): Hono {
  const metrics = new AgentMetrics(catalogue, silence)
  const app = new Hono()
  app.get('/healthz', (c) => c.text('ok'))
  app.get('/metrics', async (c) => c.body(await metrics.text(), 200, { 'content-type': metrics.contentType }))
  const onAnswer = (answered: Answered) => {
    shadow.offer(answered)
    drift.add(answered)
  }
  const inference = {
    catalogue,
    metrics,
    onAnswer,
    softwareVersion,
    started,
    maximumBodyBytes: MAXIMUM_BODY_BYTES,
  }
  app.route('/', openInference(inference))
  return app
}

async function listen(app: Hono, { host, port, onListening }: ServingOptions): Promise<ServerType> {
  const serverOptions = { requestTimeout: 30_000, headersTimeout: 10_000, keepAliveTimeout: 60_000 }
  return await new Promise((resolve, reject) => {
    const server = serve(
      { fetch: app.fetch, port, serverOptions, ...(host !== undefined && { hostname: host }) },
      (address: AddressInfo) => {
        onListening?.(address.port)
        resolve(server)
      },
    )
    server.once('error', reject)
  })
}

/** Runs a task every so often, never twice at once. */
function repeatedly(task: () => Promise<void>, intervalMs: number, { log }: ServingOptions) {
  let timer: NodeJS.Timeout | undefined
  let under = false
  const tick = () => {
    if (under) return
    under = true
    task()
      .catch((error: unknown) => log.error({ error: String(error) }, 'looking after the models failed'))
      .finally(() => (under = false))
  }
  return {
    start: () => (timer = setInterval(tick, intervalMs)),
    stop: () => clearInterval(timer),
  }
}
