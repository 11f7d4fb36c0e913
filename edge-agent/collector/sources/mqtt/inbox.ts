// Receives MQTT messages. Each message is forwarded immediately, and acknowledged once it is stored.
import { ErrorWithReasonCode, type IPublishPacket, type MqttClient } from 'mqtt'

import type { Receipts } from './receipts.ts'
import type { MqttSession } from './session.ts'
import type { SensorSink } from '../source.ts'

export interface Subscription {
  readonly filter: string
  readonly wantsRetained: boolean
  /** 0 selects a clean session and QoS 0. */
  readonly expirySeconds: number
  /** Whether to fall back to a clean session if the broker rejects a persistent one. */
  readonly mayFallBack?: boolean
  readonly session: MqttSession
  readonly receipts: Receipts
  readonly sink: Pick<SensorSink, 'take' | 'skip'>
  /** Resolves when all data passed to the sink is stored, or when the store is unable to write it. */
  readonly persist: () => Promise<void>
  /** Unix milliseconds. */
  readonly now: () => number
}

/** Maximum time a message waits to share a commit with later messages. */
const BATCH_MS = 100
/** Half of the 20 unacknowledged messages that Mosquitto allows an MQTT 3.1.1 client. */
const MIN_BATCH = 10
/** The broker may be slow to send, so the queue is drained only after this many consecutive empty checks. */
const EMPTY_CHECKS = 2
const CHECK_MS = 150
/** A message that arrives this soon after an acknowledgment was probably blocked by flow control. */
const WAITED_MS = 50
/** Values of the subscription option. */
const RETAIN_HANDLING = { send: 0, skip: 2 }
/** Makes MQTT.js move on without acknowledging the packet. Delaying the callback would block the connection. */
const DEFER_ACK = new Error('acknowledged later')

export class MqttInbox {
  readonly #client: MqttClient
  readonly #subscription: Subscription
  readonly #connection = Symbol('connection')
  /** Packet identifiers for which no commit has been requested yet. */
  #batch: number[] = []
  #timer: NodeJS.Timeout | undefined
  /** Acknowledgments must be sent in message order (MQTT 5, section 4.6). */
  #acknowledging = Promise.resolve()
  #received = 0
  #acknowledged = 0
  /** Time of the last acknowledgment, on the monotonic clock. */
  #acknowledgedMs = -Infinity
  /** Peak number of unacknowledged messages: a lower bound on the broker's in-flight window. */
  #window = 0
  /** Undefined once the broker has delivered all messages queued before this connection. */
  #queuedSinceMs: number | undefined
  #hasOldFilters = false

  /** Construct before the client connects: queued messages follow the CONNACK immediately. */
  constructor(client: MqttClient, subscription: Subscription) {
    this.#client = client
    this.#subscription = subscription
    client.handleMessage = (packet, done) => {
      this.#handlePublish(packet)
      done(packet.qos === 1 ? DEFER_ACK : undefined)
    }
    client.on('packetreceive', (packet) => {
      if (packet.cmd === 'connack' && packet.sessionPresent)
        this.#queuedSinceMs = subscription.session.onlineMs
      else if (packet.cmd === 'suback' || packet.cmd === 'pingresp') this.markOnline()
    })
  }

  async subscribe(): Promise<void> {
    const { filter, wantsRetained, expirySeconds, session } = this.#subscription
    const rh = wantsRetained ? RETAIN_HANDLING.send : RETAIN_HANDLING.skip
    // Subscribe before unsubscribing, so that no message is lost on topics that both filters match.
    await this.#client.subscribeAsync(filter, { qos: expirySeconds > 0 ? 1 : 0, rh })
    if (expirySeconds > 0) session.markPersistent()
    if (session.oldFilters.length === 0) return
    // An ACL may reject the unsubscribe. Messages on the old topics are then skipped, and the next connection retries.
    await this.#client.unsubscribeAsync([...session.oldFilters]).catch((error: unknown) => {
      if (!(error instanceof ErrorWithReasonCode)) throw error
      this.#hasOldFilters = true
    })
  }

  /** Waits until the broker has delivered its queue. May never settle if the connection ends first. */
  async drain(): Promise<void> {
    for (let empty = 0; this.#queuedSinceMs !== undefined && empty < EMPTY_CHECKS;) {
      if (!this.#client.connected) return
      empty = (await this.#isQueueEmpty()) ? empty + 1 : 0
      if (empty < EMPTY_CHECKS) await new Promise((resolve) => setTimeout(resolve, CHECK_MS))
    }
    this.#queuedSinceMs = undefined
    this.markOnline()
    if (!this.#hasOldFilters) this.#subscription.session.clearOldFilters()
  }

  /** Records that the session is online now, unless queued messages are still arriving. */
  markOnline(): void {
    const { session, now } = this.#subscription
    if (this.#queuedSinceMs === undefined) session.onlineMs = now()
  }

  /** MQTT does not mark queued messages. The queue is empty if a ping returns while the in-flight window has room. */
  async #isQueueEmpty(): Promise<boolean> {
    const client = this.#client
    // Commit first; otherwise steady live traffic would always leave a message unacknowledged.
    if (this.#batch.length > 0) this.#commit()
    await this.#acknowledging
    if (!client.connected) return false
    const acknowledged = this.#acknowledged
    const inFlight = await new Promise<number>((resolve) => {
      const onPacket = ({ cmd }: { cmd: string }) => {
        if (cmd !== 'pingresp') return
        client.off('packetreceive', onPacket)
        resolve(this.#received - acknowledged)
      }
      client.on('packetreceive', onPacket)
      client.sendPing()
    })
    return inFlight === 0 || inFlight < this.#window
  }

  #handlePublish(packet: IPublishPacket): void {
    const { session, receipts, sink, now } = this.#subscription
    const { topic, payload, retain, qos, messageId = 0 } = packet
    if (qos === 1 && !receipts.record(packet, this.#window))
      sink.skip('duplicate', 'the broker redelivered the message')
    else if (session.matchesOnlyOldFilter(topic))
      sink.skip('oldSubscription', "message matches only the sensor's previous topic")
    else if (!retain || this.#subscription.wantsRetained) {
      sink.take({
        topic,
        arrivedMs: now(),
        isRetained: retain,
        queuedSinceMs: this.#queuedSinceMs,
        connection: this.#connection,
        reply: this.#reply,
        payload: typeof payload === 'string' ? Buffer.from(payload) : payload,
      })
    }
    this.markOnline()
    if (qos === 1) this.#acknowledgeLater(messageId)
  }

  readonly #reply = (topic: string, payload: Uint8Array): void => {
    // QoS 0 is enough: the caller repeats its request if it has no effect.
    this.#client.publish(topic, Buffer.from(payload), { qos: 0 }, () => {})
  }

  #acknowledgeLater(messageId: number): void {
    this.#received += 1
    this.#window = Math.max(this.#window, this.#received - this.#acknowledged)
    this.#batch.push(messageId)
    // The broker can send the other half of its window during the commit.
    const isFull = this.#batch.length >= Math.max(MIN_BATCH, this.#window / 2)
    // A broker with a smaller window sends nothing more until this batch is acknowledged.
    const isBlocked =
      this.#batch.length >= this.#window && performance.now() - this.#acknowledgedMs < WAITED_MS
    if (isFull || isBlocked) this.#commit()
    else
      this.#timer ??= setTimeout(() => {
        this.#commit()
      }, BATCH_MS)
  }

  #commit(): void {
    const batch = this.#batch
    this.#batch = []
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#acknowledging = Promise.all([this.#acknowledging, this.#subscription.persist()]).then(() => {
      if (!this.#client.connected || !this.#client.stream.writable) return
      this.#client.stream.write(Buffer.from(batch.flatMap((id) => encodePuback(id))))
      this.#acknowledged += batch.length
      this.#acknowledgedMs = performance.now()
    })
  }
}

/** A PUBACK is the same in MQTT 3.1.1 and 5 (section 3.4). MQTT.js has no public method to send it. */
function encodePuback(messageId: number): number[] {
  return [0x40, 2, messageId >> 8, messageId & 0xff]
}
