// Stands in for the city's devices on an MQTT broker. It sends three days of history at once, for training, and then a
// day that the models have not seen, minute by minute and over and over. A restarted replay continues the day.
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { connectAsync, type MqttClient } from 'mqtt'
import { MINUTES_PER_DAY } from '../../traffic/history.ts'
import { HISTORY_MINUTES } from '../../traffic/level.ts'
import { type Day, generateHistory, HISTORY_DAYS, type Message, MINUTE_MS, openDay } from '../messages.ts'
import { runSignals } from './signals.ts'

export interface ReplayOptions {
  /** The broker's URL. */
  readonly broker: string
  /** The node of each district. */
  readonly nodes: readonly string[]
  readonly signal: AbortSignal
  readonly log: (line: string) => void
  /** Called when the broker has the whole history. */
  readonly onLive?: () => void
}

/** Retained: when the live day began, in Unix milliseconds. A second history would mix with the first on the nodes. */
const START_TOPIC = 'city/replay/start'
/** MQTT does not say that a topic has no retained message. */
const RETAINED_WAIT_MS = 1000
const CONNECT_TIMEOUT_MS = 10_000
/** After a longer interruption, the minutes before these are skipped. */
const MAX_CATCH_UP_MINUTES = 60

/** Resolves when `signal` aborts. Rejects if the first connection fails; later ones are retried. */
export async function replay(options: ReplayOptions): Promise<void> {
  const { broker, nodes, signal, log } = options
  const day = openDay(nodes)
  const client = await connectAsync(broker, { connectTimeout: CONNECT_TIMEOUT_MS }, false).catch(
    (error: unknown) => {
      throw new Error(`cannot connect to the MQTT broker at ${new URL(broker).host}: ${String(error)}`)
    },
  )
  client.on('offline', () => log('lost the broker; reconnecting'))
  // Each failed attempt to reconnect is an error, and `offline` has reported the outage.
  client.on('error', () => {})
  try {
    // While the broker is away, a publication waits for it and does not see the signal.
    if (!signal.aborted) await Promise.race([play(client, day, options), once(signal, 'abort')])
  } finally {
    await client.endAsync(true)
  }
}

async function play(client: MqttClient, day: Day, options: ReplayOptions): Promise<void> {
  const { signal, log } = options
  await runSignals(client)
  const earlierStartMs = await readStart(client)
  if (earlierStartMs !== undefined)
    log(`continuing an earlier replay; clear the retained message ${START_TOPIC} to send the history again`)
  const startMs = earlierStartMs ?? (await sendHistory(client, options))
  options.onLive?.()
  const getDueMinute = (): number => Math.floor((Date.now() - startMs) / MINUTE_MS)
  log(`sending a new day of simulated traffic, one minute every ${MINUTE_MS / 1000} s`)
  for (let minute = earlierStartMs === undefined ? 0 : getDueMinute() + 1; !signal.aborted; minute++) {
    const skipped = getDueMinute() - MAX_CATCH_UP_MINUTES - minute
    if (skipped > 0) {
      log(`fell behind and skipped ${skipped} simulated minutes`)
      minute += skipped
    }
    const timeMs = startMs + minute * MINUTE_MS
    await sleep(Math.max(0, timeMs - Date.now()), undefined, { ref: false })
    const messages = day.getMessages(minute % MINUTES_PER_DAY, timeMs)
    await Promise.all(messages.map((message) => publish(client, message)))
  }
}

/** Returns the start of the live day. It is in the past, so that the models' first windows are full at once. */
async function sendHistory(client: MqttClient, { nodes, log }: ReplayOptions): Promise<number> {
  const startMs = Date.now() - HISTORY_MINUTES * MINUTE_MS
  log(`sending ${HISTORY_DAYS.length} days of history`)
  for (const message of generateHistory(nodes, startMs)) await publish(client, message)
  await client.publishAsync(START_TOPIC, String(startMs), { qos: 1, retain: true })
  return startMs
}

async function readStart(client: MqttClient): Promise<number | undefined> {
  let startMs: number | undefined
  client.on('message', (topic, payload) => {
    const value = topic === START_TOPIC ? Number(payload.toString()) : Number.NaN
    if (value > 0 && value <= Date.now()) startMs = value
  })
  await client.subscribeAsync(START_TOPIC)
  await sleep(RETAINED_WAIT_MS)
  return startMs
}

async function publish(client: MqttClient, { topic, payload }: Message): Promise<void> {
  await client.publishAsync(topic, payload, { qos: 1 })
}
