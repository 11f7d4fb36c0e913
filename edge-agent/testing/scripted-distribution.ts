// A test hub that sends agents their desired models and records their reports.
import type { ServerDuplexStream, ServiceError } from '@grpc/grpc-js'

import type {
  AgentReport,
  DesiredModel,
  DesiredModels,
  SwitchRules,
} from '#federation/wire/generated/tributary.ts'
import { TestHub } from '#federation/wire/testing/test-hub.ts'

import { type PublishOptions, publish } from './published-models.ts'

export class ScriptedDistribution {
  readonly reports: AgentReport[] = []
  /** If set, every new stream fails with this error. */
  streamError: Partial<ServiceError> | undefined
  #hub: TestHub | undefined
  #desired: DesiredModels = { models: [] }
  readonly #streams: ServerDuplexStream<AgentReport, DesiredModels>[] = []

  static async start(): Promise<ScriptedDistribution> {
    const distribution = new ScriptedDistribution()
    distribution.#hub = await TestHub.start({
      distribution: {
        follow: (stream) => {
          if (distribution.streamError) {
            stream.emit('error', distribution.streamError)
            return
          }
          distribution.#streams.push(stream)
          stream.on('data', (report: AgentReport) => distribution.reports.push(report))
          stream.on('error', () => {})
          stream.write(distribution.#desired)
        },
      },
    })
    return distribution
  }

  get hub(): TestHub {
    if (!this.#hub) throw new Error('the hub was not started')
    return this.#hub
  }

  /** Publishes a model version and makes it the desired one. */
  rollOut(options: PublishOptions, rules?: SwitchRules): void {
    const { wanted, envelope, model } = publish(options)
    for (const blob of [envelope, model]) this.hub.addBlob(blob)
    this.setDesired([{ ...wanted, rules }])
  }

  /** Sends the desired models now. Every later stream also receives them as its first message. */
  setDesired(models: DesiredModel[]): void {
    this.#desired = { models }
    for (const stream of this.#streams) stream.write(this.#desired)
  }

  /** The first model's status in the latest report. */
  get reported(): AgentReport['models'][number] | undefined {
    return this.reports.at(-1)?.models[0]
  }
}

/** Requests a prediction to identify the model version on this port. Returns undefined if the request fails. */
export async function probeServedVersion(port: number): Promise<number | undefined> {
  const inputs = [{ name: 'x', shape: [1, 3], datatype: 'FP32', data: [1, 1, 1] }]
  const url = `http://127.0.0.1:${port}/v2/models/traffic/infer`
  const response = await fetch(url, { method: 'POST', body: JSON.stringify({ inputs }) }).catch(
    () => undefined,
  )
  if (response?.status !== 200) return undefined
  const body = (await response.json()) as { model_version: string; outputs: { data: number[] }[] }
  const version = body.outputs[0]?.data[0]
  if (body.model_version !== String(version))
    throw new Error(`version ${version} made the prediction, but model_version is ${body.model_version}`)
  return version
}
