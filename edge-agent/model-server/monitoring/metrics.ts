import { Counter, Gauge, Histogram, Registry, collectDefaultMetrics } from 'prom-client'

import type { Catalog } from '../install/catalog.ts'
import { HubSilence } from './hub-silence.ts'
import { type ModelName, modelKey } from '../store/verify.ts'

/** Versions of a model whose series are kept. A rollback moves between two, and both must still be scraped. */
const MAX_VERSIONS = 3

interface VersionSeries {
  readonly labels: ModelName & { readonly version: number }
  readonly statuses: Set<number>
  isRemoved: boolean
}

export class AgentMetrics {
  readonly #registry: Registry
  readonly #requests: Counter<'namespace' | 'name' | 'version' | 'status'>
  readonly #rejections: Counter<'reason'>
  readonly #seconds: Histogram<'namespace' | 'name' | 'version'>
  readonly #catalog: Catalog
  /** By model key: the versions that have series, the most recently used last. */
  readonly #versions = new Map<string, VersionSeries[]>()

  constructor(catalog: Catalog, silence = new HubSilence(), registry = new Registry()) {
    this.#registry = registry
    this.#catalog = catalog
    const registers = [this.#registry]
    collectDefaultMetrics({ register: this.#registry })
    this.#requests = new Counter({
      name: 'tributary_agent_inference_requests_total',
      help: 'Completed inference requests, by model version and HTTP status.',
      labelNames: ['namespace', 'name', 'version', 'status'],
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
      labelNames: ['namespace', 'name', 'version'],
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
  startInference(model: VersionSeries['labels']): (status: number) => void {
    const series = this.#findSeries(model)
    const startMs = performance.now()
    return (status) => {
      if (series.isRemoved) return
      this.#seconds.observe(series.labels, (performance.now() - startMs) / 1000)
      series.statuses.add(status)
      this.#requests.inc({ ...series.labels, status })
    }
  }

  #findSeries({ namespace, name, version }: VersionSeries['labels']): VersionSeries {
    const key = modelKey({ namespace, name })
    const known = this.#versions.get(key) ?? []
    const last = known.at(-1)
    if (last?.labels.version === version) return last
    const series = known.find(({ labels }) => labels.version === version) ?? {
      labels: { namespace, name, version },
      statuses: new Set(),
      isRemoved: false,
    }
    const ordered = [...known.filter((each) => each !== series), series]
    this.#remove(ordered.slice(0, -MAX_VERSIONS))
    this.#versions.set(key, ordered.slice(-MAX_VERSIONS))
    return series
  }

  #remove(versions: readonly VersionSeries[]): void {
    for (const series of versions) {
      series.isRemoved = true
      this.#seconds.remove(series.labels)
      for (const status of series.statuses) this.#requests.remove({ ...series.labels, status })
    }
  }

  #removeDeletedModels(): void {
    const present = new Set(this.#catalog.names().map(modelKey))
    for (const [key, versions] of this.#versions) {
      if (present.has(key)) continue
      this.#remove(versions)
      this.#versions.delete(key)
    }
  }

  countRejection(reason: 'Unauthorized' | 'TooManyConnections'): void {
    this.#rejections.inc({ reason })
  }

  async text(): Promise<string> {
    this.#removeDeletedModels()
    return await this.#registry.metrics()
  }

  get contentType(): string {
    return this.#registry.contentType
  }
}
