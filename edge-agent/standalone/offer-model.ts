// Offers the model of `tributary serve` to microcontrollers, as a collector does in a cluster.
import { hostname } from 'node:os'

import { Gauge, type Registry } from 'prom-client'

import { MqttConnections } from '../collector/sources/mqtt/mqtt.ts'
import { createLocalSource } from '../offers/local-source.ts'
import { startOffers } from '../offers/offers.ts'
import type { OfferSettings } from '../offers/settings.ts'
import type { ServerContext } from '../model-server/install/shadow-models.ts'
import { TfliteFiles } from '../model-server/store/tflite-files.ts'

interface Options {
  readonly registry: Registry
  /** Uniform in [0, 1). */
  readonly random: () => number
  readonly signal: AbortSignal
}

/** Runs until the signal aborts. */
export function offerModel(
  settings: OfferSettings,
  context: ServerContext,
  { registry, random, signal }: Options,
): void {
  const { catalog, log } = context
  const { address: nodeAddress = '' } = settings
  const common = { node: hostname(), log, signal }
  // Devices that run the same image may share a host name, so the address is part of the MQTT client ID.
  const brokers = new MqttConnections({
    ...common,
    random,
    profile: nodeAddress,
    secretsFolder: '/',
    certificatesFolder: '',
  })
  const source = createLocalSource(catalog, new TfliteFiles(context))
  const offers = startOffers(settings, { ...common, source, brokers, nodeAddress })
  const offered = new Gauge({
    name: 'tributary_serve_offered_version',
    help: 'The version that is announced to microcontrollers, or 0. The label is the reason of a failure, if any.',
    labelNames: ['problem'],
    registers: [],
    collect() {
      this.reset()
      for (const { version, problemReason } of offers.report().models)
        this.set({ problem: problemReason }, version)
    },
  })
  registry.registerMetric(offered)
}
