// Serves models through the agent's HTTP handlers in process, without a socket.
import type { Hono } from 'hono'

import { Catalog } from '../agent/catalogue.ts'
import { AgentMetrics } from '../agent/metrics.ts'
import { ModelThread } from '../agent/model-thread.ts'
import { createInferenceApi } from '../agent/open-inference.ts'
import { publish } from './published.ts'

export interface JsonResponse {
  readonly status: number
  readonly body: unknown
}

export class ServedModels {
  readonly #catalogue = new Catalog()
  readonly app: Hono = createInferenceApi({
    catalog: this.#catalogue,
    metrics: new AgentMetrics(this.#catalogue),
    softwareVersion: '',
    started: () => true,
    maximumBodyBytes: 1e6,
  })

  async add(name: string, file: Uint8Array): Promise<void> {
    const { manifest, model } = publish({ name, model: file })
    const thread = await ModelThread.load(new URL('../agent/thread.ts', import.meta.url), model)
    this.#catalogue.activate({ manifest, manifestDigest: '', thread })
  }

  async post(name: string, request: object, path: 'infer' | 'feedback' = 'infer'): Promise<JsonResponse> {
    const body = JSON.stringify(request)
    const response = await this.app.request(`/v2/models/${name}/${path}`, { method: 'POST', body })
    return { status: response.status, body: await response.json() }
  }

  async close(): Promise<void> {
    for (const { thread } of this.#catalogue.all()) await thread.terminate()
  }
}
