// Offers the .tflite form of the models that the node serves to microcontrollers: announces each by MQTT, and serves
// its files by CoAP and HTTP. It needs only the node's agent and a broker, and outlasts the failure of either.
import type { Logger } from 'pino'

import type { OffersReport } from '#federation/wire/generated/tributary.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'

import type { MqttConnections } from '../collector/sources/mqtt/mqtt.ts'
import { Announcer } from './announcer.ts'
import { ModelOffer } from './model-offer.ts'
import { getPath, type OfferSource } from './offer.ts'
import { OfferPorts } from './ports.ts'
import type { OfferSettings } from './settings.ts'

export interface OffersOptions {
  readonly source: OfferSource
  readonly brokers: Pick<MqttConnections, 'openAnnouncer'>
  /** Replaces {node} in topics. */
  readonly node: string
  /** Announced unless the settings have an address. */
  readonly nodeAddress: string
  readonly log: Logger
  readonly signal: AbortSignal
}

export interface RunningOffers {
  readonly report: () => OffersReport
  /** Resolves when the signal has aborted and the ports are closed. Never rejects. */
  readonly stopped: Promise<void>
}

const POLL_MS = 1_000

export function startOffers(settings: OfferSettings, options: OffersOptions): RunningOffers {
  const { source, brokers, node, nodeAddress, log, signal } = options
  const find = (path: string) => offers.flatMap(({ files }) => files).find((file) => getPath(file) === path)
  const ports = new OfferPorts(settings, { nodeAddress, find, log })
  const offers: ModelOffer[] = settings.models.map(({ mqtt, ...model }) => {
    const topic = mqtt.topic.replaceAll('{node}', node)
    const announcer = new Announcer(brokers.openAnnouncer({ ...mqtt, topic }), topic)
    return new ModelOffer({ model, source, announcer, ports, log })
  })
  const repeat = async (task: () => Promise<void>) => {
    while (!signal.aborted) {
      await task()
      await sleepUnlessAborted(POLL_MS, signal)
    }
  }
  const run = async () => {
    await ports.openMissing()
    // Each model has its own loop, so that one slow broker does not delay the others.
    const updates = offers.map(async (offer) => await repeat(async () => await offer.update()))
    await Promise.all([repeat(async () => await ports.openMissing()), ...updates])
    ports.close()
  }
  return { report: () => ({ models: offers.map(({ report }) => report) }), stopped: run() }
}
