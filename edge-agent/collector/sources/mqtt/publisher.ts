// Enforces the broker's CONNACK limits. MQTT.js ignores them, and a broker may disconnect it for that.
import type { MqttClient } from 'mqtt'

export interface PublishOptions {
  /** The broker discards the message if it cannot deliver it within this time. MQTT 3.1.1 has no expiry. */
  readonly expirySeconds?: number | undefined
  readonly retain?: boolean
}

/** The protocol's upper limit and default. */
export const RECEIVE_MAXIMUM = 65_535

export class MqttPublisher {
  readonly #client: MqttClient
  #qos: 0 | 1 = 1
  /** How many more messages may be unacknowledged (MQTT 5, section 4.9). */
  #quota = RECEIVE_MAXIMUM
  readonly #waiting: (() => void)[] = []

  /** Construct before the client connects. */
  constructor(client: MqttClient) {
    this.#client = client
    client.on('packetreceive', (packet) => {
      if (packet.cmd !== 'connack') return
      this.#qos = packet.properties?.maximumQoS === 0 ? 0 : 1
      this.#quota = packet.properties?.receiveMaximum ?? RECEIVE_MAXIMUM
    })
  }

  /** Preserves message order. Rejects if the connection ends first. */
  async publish(
    topic: string,
    payload: string,
    { expirySeconds, retain = false }: PublishOptions,
  ): Promise<void> {
    await this.#acquire()
    try {
      if (!this.#client.connected) throw new Error('the connection is closed')
      const properties =
        expirySeconds === undefined ? {} : { messageExpiryInterval: Math.ceil(expirySeconds) }
      await this.#client.publishAsync(topic, payload, { qos: this.#qos, retain, properties })
    } finally {
      const next = this.#waiting.shift()
      if (next) next()
      else this.#quota += 1
    }
  }

  #acquire(): Promise<void> {
    if (this.#quota === 0) return new Promise((resolve) => this.#waiting.push(resolve))
    this.#quota -= 1
    return Promise.resolve()
  }
}
