// An MQTT connection. Only subscribers use a persistent session, so that old commands are never resent.
import { Socket } from 'node:net'

import { ErrorWithSubackPacket, type IClientOptions, type MqttClient, connect } from 'mqtt'

import { getErrorMessage } from '#util/errors.ts'

import type { Problem } from '../../problems.ts'
import { toClientOptions } from './client-options.ts'
import { MqttInbox, type Subscription } from './inbox.ts'
import { MqttPublisher, type PublishOptions, RECEIVE_MAXIMUM } from './publisher.ts'
import type { Secret } from '../secret.ts'
import { ReconnectingClient, type ReconnectOptions } from '../reconnecting-client.ts'

export interface MqttOptions extends ReconnectOptions {
  readonly clientId: string
  /** Returns a previous client id whose session should be removed from the broker. */
  readonly oldClientId?: () => string | undefined
  /** Reported as the problem if the connection is otherwise healthy. */
  readonly warning?: string | undefined
  readonly subscription?: Subscription | undefined
  /** A topic whose retained message the broker deletes when the connection ends. */
  readonly clearedTopic?: string
}

const CONNECT_MS = 15_000
const KEEPALIVE_SECONDS = 30
/** MQTT 5 brokers discard larger packets. Smaller ones arrive, but are skipped if the payload is too large. */
const MAX_PACKET_BYTES = 8 * 1024 * 1024
const BASE_OPTIONS: IClientOptions = {
  // ReconnectingClient handles reconnects, so that each attempt uses the current Secret.
  reconnectPeriod: 0,
  connectTimeout: CONNECT_MS,
  keepalive: KEEPALIVE_SECONDS,
  // The library's debug log would include message contents.
  log: () => {},
}
/** CONNACK codes of a broker that does not support MQTT 5. */
const WRONG_VERSION = new Set<unknown>([1, 132])
/** Reason codes of a broker that is unavailable, busy or shutting down, or limits the connection rate. */
const TEMPORARY = new Set<unknown>([3, 136, 137, 139, 159])
const SESSION_TAKEN_OVER = 142
/** This many disconnects within this time suggest a session takeover, which many brokers do not report. */
const SUSPICIOUS = { losses: 4, withinMs: 120_000 }
const TAKEOVER_MESSAGE =
  'another client may be using the same client id: give each connection its own clientId, with {node}'

const FALLBACK_WARNING =
  'broker rejected a persistent session or QoS 1; using a clean session, so messages are lost while disconnected'

type Version = 4 | 5

export class MqttConnection extends ReconnectingClient<MqttOptions> {
  #client: MqttClient | undefined
  /** Protocol version of the last accepted connection. */
  #version: Version | undefined
  #publisher: MqttPublisher | undefined
  #isOldSessionRemoved = false
  /** Recent times at which the broker closed an accepted connection. Any other failure clears this list. */
  #lossesMs: number[] = []
  #takenOverMs = -Infinity
  #cleanSessions = 0

  get guessed(): Readonly<Record<string, number>> {
    return this.#cleanSessions > 0 ? { cleanSession: this.#cleanSessions } : {}
  }

  /** Identifies the current connection: a new object after each reconnect, undefined while disconnected. */
  get connection(): object | undefined {
    return this.#client?.connected ? this.#client : undefined
  }

  /** A takeover is still reported after reconnecting, because two clients with the same id keep evicting each other. */
  override get problem(): Problem | undefined {
    const { address, warning } = this.options
    const isTakenOver = performance.now() - this.#takenOverMs < SUSPICIOUS.withinMs
    if (isTakenOver) return { reason: 'SourceUnreachable', message: `${address}: ${TAKEOVER_MESSAGE}` }
    if (super.problem || warning === undefined) return super.problem
    return { reason: 'SourceUnreachable', message: `${address}: ${warning}` }
  }

  /** Resolves when acknowledged (QoS 0: when sent). Rejects on disconnect, and never resends the message. */
  async publish(topic: string, payload: string, options: PublishOptions = {}): Promise<void> {
    if (!this.#client?.connected || !this.#publisher)
      throw new Error(this.problem?.message ?? 'not connected to the broker yet')
    await this.#publisher.publish(topic, payload, options)
  }

  protected override async connectOnce(secret: Secret, signal: AbortSignal): Promise<string> {
    const options = { ...BASE_OPTIONS, ...toClientOptions(this.options.address, secret) }
    const { subscription } = this.options
    let end = await this.#negotiate(options, subscription, signal)
    // Never fall back to a clean session if the broker has a stored session, which would be discarded.
    if (
      subscription?.mayFallBack &&
      !subscription.session.wasPersistent &&
      isRejection(end) &&
      !signal.aborted
    )
      end = await this.#negotiate(options, { ...subscription, expirySeconds: 0 }, signal)
    this.#recordDisconnect(end)
    return end.cause ? getErrorMessage(end.cause) : 'the broker closed the connection'
  }

  async #negotiate(
    options: IClientOptions,
    subscription: Subscription | undefined,
    signal: AbortSignal,
  ): Promise<Disconnect> {
    // Always try MQTT 5 first. A closed connection may mean a broker restart, not a lack of MQTT 5 support.
    const end = await this.#connect({ ...options, protocolVersion: 5 }, subscription, signal)
    const isWrongVersion = end.cause ? WRONG_VERSION.has(end.cause.code) || isReset(end.cause) : true
    const mayLackVersion5 = this.#version !== 5 || WRONG_VERSION.has(end.cause?.code)
    if (end.wasConnected || !isWrongVersion || !mayLackVersion5 || signal.aborted) return end
    return await this.#connect({ ...options, protocolVersion: 4 }, subscription, signal)
  }

  async #connect(
    options: IClientOptions,
    subscription: Subscription | undefined,
    signal: AbortSignal,
  ): Promise<Disconnect> {
    const { address, clientId, clearedTopic: topic, log } = this.options
    const sessionExpiryInterval = subscription?.expirySeconds ?? 0
    const client = connect({
      ...options,
      clientId,
      clean: sessionExpiryInterval === 0,
      ...(topic !== undefined && { will: { topic, payload: Buffer.alloc(0), qos: 0, retain: true } }),
      properties: {
        maximumPacketSize: MAX_PACKET_BYTES,
        // Mosquitto queues only 1,000 messages beyond this window and drops the rest of a burst.
        receiveMaximum: RECEIVE_MAXIMUM,
        sessionExpiryInterval,
      },
    })
    this.#client = client
    const inbox = subscription && new MqttInbox(client, subscription)
    this.#publisher = new MqttPublisher(client)
    const end = await waitForDisconnect(client, signal, async () => {
      // Disable Nagle's algorithm so that actuator commands are sent immediately.
      if (client.stream instanceof Socket) client.stream.setNoDelay(true)
      this.#recordVersion(options.protocolVersion === 5 ? 5 : 4, sessionExpiryInterval > 0)
      await inbox?.subscribe()
      if (subscription !== this.options.subscription) {
        this.#cleanSessions += 1
        log.warn({ address, clientId }, FALLBACK_WARNING)
      }
      this.markConnected()
      await Promise.all([inbox?.drain(), this.#removeOldSession(options, signal)])
    })
    if (signal.aborted && client.connected) inbox?.markOnline()
    client.end(true)
    return end
  }

  /** Discards the old session by connecting with its id and a clean start. If that fails, the session expires. */
  async #removeOldSession(options: IClientOptions, signal: AbortSignal): Promise<void> {
    const clientId = this.options.oldClientId?.()
    if (clientId === undefined || this.#isOldSessionRemoved) return
    this.#isOldSessionRemoved = true
    const client = connect({ ...options, clientId, clean: true })
    await waitForDisconnect(client, signal, async () => {
      await client.endAsync()
    })
    client.end(true)
  }

  #recordVersion(version: Version, isPersistent: boolean): void {
    const { address, clientId, log } = this.options
    if (version === 4 && this.#version !== 4 && isPersistent)
      log.warn(
        { address, clientId },
        'broker supports only MQTT 3.1.1; session expiry depends on the broker configuration',
      )
    this.#version = version
  }

  #recordDisconnect({ cause, wasConnected }: Disconnect): void {
    const nowMs = performance.now()
    const isLoss = wasConnected && (cause === undefined || isReset(cause))
    this.#lossesMs = isLoss
      ? [...this.#lossesMs.filter((lossMs) => nowMs - lossMs < SUSPICIOUS.withinMs), nowMs]
      : []
    if (cause?.code === SESSION_TAKEN_OVER || this.#lossesMs.length >= SUSPICIOUS.losses)
      this.#takenOverMs = nowMs
    else if (!wasConnected) this.#takenOverMs = -Infinity
  }
}

type Cause = Error & { readonly code?: unknown }

interface Disconnect {
  /** Undefined if the broker closed the connection without a reason. */
  readonly cause: Cause | undefined
  readonly wasConnected: boolean
}

async function waitForDisconnect(
  client: MqttClient,
  signal: AbortSignal,
  onConnect: () => Promise<void>,
): Promise<Disconnect> {
  let wasConnected = false
  const { promise, resolve } = Promise.withResolvers<Cause | undefined>()
  const abort = () => {
    resolve(undefined)
  }
  client.on('connect', () => {
    wasConnected = true
    onConnect().catch(resolve)
  })
  client.on('disconnect', ({ reasonCode: code = 0 }) => {
    resolve(Object.assign(new Error(`the broker closed the connection with reason code ${code}`), { code }))
  })
  client.on('error', resolve)
  // WebSocket handshake errors have no code, and MQTT.js forwards only errors that have one.
  client.stream.on('error', resolve)
  client.on('close', abort)
  signal.addEventListener('abort', abort, { once: true })
  if (signal.aborted) abort()
  try {
    return { cause: await promise, wasConnected }
  } finally {
    signal.removeEventListener('abort', abort)
  }
}

/** Whether the broker was reachable but closed the connection or returned a permanent error code. */
function isRejection({ cause }: Disconnect): boolean {
  if (!cause || isReset(cause) || cause instanceof ErrorWithSubackPacket) return true
  return typeof cause.code === 'number' && !TEMPORARY.has(cause.code)
}

function isReset({ code }: Cause): boolean {
  return code === 'ECONNRESET' || code === 'EPIPE'
}
