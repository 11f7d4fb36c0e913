// Keeps one retained MQTT message up to date. It is published again on each new connection, because a broker without
// persistence loses it. The connection's will clears it, so a node that is gone announces nothing.
import type { MqttConnection } from '../collector/sources/mqtt/connection.ts'
import { OfferError } from './offer.ts'

export type Broker = Pick<MqttConnection, 'connection' | 'problem' | 'publish'>

export class Announcer {
  readonly #broker: Broker
  readonly #topic: string
  #sent: { connection: object; payload: string } | undefined

  constructor(broker: Broker, topic: string) {
    this.#broker = broker
    this.#topic = topic
  }

  /** An empty payload deletes the retained message. Returns false during the first attempt to connect. */
  async announce(payload: string): Promise<boolean> {
    const { connection, problem } = this.#broker
    if (connection && (this.#sent?.connection !== connection || this.#sent.payload !== payload)) {
      this.#sent = undefined
      await this.#broker.publish(this.#topic, payload, { retain: true }).catch((error: unknown) => {
        throw new OfferError('SourceUnreachable', `cannot publish to ${this.#topic}: ${String(error)}`)
      })
      this.#sent = { connection, payload }
    }
    if (!problem) return connection !== undefined
    throw new OfferError(
      problem.reason === 'SecretNotFound' ? problem.reason : 'SourceUnreachable',
      problem.message,
    )
  }
}
