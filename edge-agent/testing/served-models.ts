// Serves models through the agent's HTTP handlers in process, without a socket.
import type { Hono } from 'hono'

import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'

import { Catalog } from '../model-server/install/catalog.ts'
import { MediaDecoder } from '../model-server/media/decoder.ts'
import { AgentMetrics } from '../model-server/monitoring/metrics.ts'
import { ModelThread } from '../model-server/runtime/model-thread.ts'
import { createInferenceApi } from '../model-server/http/api.ts'
import { publish } from './published-models.ts'
import { ENTRY } from './edge-process.ts'
import { modelKey } from '../model-server/store/verify.ts'

export interface JsonResponse {
  readonly status: number
  readonly body: unknown
}

export class ServedModels {
  readonly #catalog = new Catalog()
  /** The first request also waits for the thread to compile its sources, which is slow on a busy machine. */
  readonly #decoder = new MediaDecoder(ENTRY, { timeoutMs: 90_000 })
  readonly app: Hono = createInferenceApi({
    catalog: this.#catalog,
    metrics: new AgentMetrics(this.#catalog),
    decoder: this.#decoder,
    softwareVersion: '',
    started: () => true,
    maximumBodyBytes: 1e6,
  })

  /** @param conversions those of the node's DeviceProfiles */
  async add(
    name: string,
    file: Uint8Array,
    signed: Partial<ModelVersionManifest> = {},
    conversions = '',
  ): Promise<void> {
    const { manifest, model } = publish({ name, model: file, signed })
    const thread = await ModelThread.load(ENTRY, model)
    this.#catalog.activate({ manifest, manifestDigest: '', thread })
    this.#catalog.conversions.set(modelKey(manifest), conversions)
  }

  async post(name: string, request: object, path: 'infer' | 'feedback' = 'infer'): Promise<JsonResponse> {
    const body = JSON.stringify(request)
    const response = await this.app.request(`/v2/models/${name}/${path}`, { method: 'POST', body })
    return { status: response.status, body: await response.json() }
  }

  async close(): Promise<void> {
    for (const { thread } of this.#catalog.all()) await thread.terminate()
    await this.#decoder.close()
  }
}
