import { Counter, Gauge, Histogram, Registry, collectDefaultMetrics } from 'prom-client'

import type { Catalog } from '../install/catalog.ts'
import { HubSilence } from './hub-silence.ts'
import type { ModelName } from '../store/verify.ts'

export class AgentMetrics {
  readonly #registry: Registry
  readonly #requests: Counter<'namespace' | 'name' | 'status'>
  readonly #rejections: Counter<'reason'>
  readonly #seconds: Histogram<'namespace' | 'name'>

  constructor(catalog: Catalog, silence = new HubSilence(), registry = new Registry()) {
    this.#registry = registry
    const registers = [this.#registry]
    collectDefaultMetrics({ register: this.#registry })
    this.#requests = new Counter({
      name: 'tributary_agent_inference_requests_total',
      help: 'Completed inference requests, by HTTP status.',
      labelNames: ['namespace', 'name', 'status'],
      registers,
    })
    this.#rejections = new Counter({
      name: 'tributary_agent_rejections_total',
      help: 'Requests without a valid token, and connections that were closed at the connection limit.',
      labelNames: ['reason'],
      registers,
    })
    this.#seconds = new Histogram({
      name: 'tributary_agent_inference_seconds',
      help: 'Time from the first byte of an inference request to its response.',
      labelNames: ['namespace', 'name'],
      buckets: [0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1, 3, 10],
      registers,
    })
    const silent = new Gauge({
      name: 'tributary_agent_hub_silence_seconds',
      help: 'Seconds since the last contact with the hub, or since the agent started.',
      registers,
      collect: () => {
        silent.set(silence.seconds)
      },
    })
    const version = new Gauge({
      name: 'tributary_agent_model_version',
      help: 'Active version of the model; 0 if none is loaded.',
      labelNames: ['namespace', 'name'],
      registers,
      collect: () => {
        version.reset()
        for (const { namespace, name, version: loaded } of catalog.report())
          version.set({ namespace, name }, loaded)
      },
    })
  }

  /** Starts the latency timer. Call the returned function once with the response status. */
  startInference({ namespace, name }: ModelName): (status: number) => void {
    const stop = this.#seconds.startTimer({ namespace, name })
    return (status) => {
      stop()
      this.#requests.inc({ namespace, name, status })
    }
  }

  countRejection(reason: 'Unauthorized' | 'TooManyConnections'): void {
    this.#rejections.inc({ reason })
  }

  async text(): Promise<string> {
    return await this.#registry.metrics()
  }

  get contentType(): string {
    return this.#registry.contentType
  }
}
