// A hub that says what agents should serve, for tests, and keeps what they report.
import type { ServerDuplexStream, ServiceError } from '@grpc/grpc-js'

import type {
  AgentReport,
  DesiredModel,
  DesiredModels,
  SwitchRules,
} from '#federation/wire/generated/tributary.ts'
import { TestHub } from '#federation/wire/testing/test-hub.ts'

import { type PublishOptions, publish } from './published.ts'

export class ScriptedDistribution {
  readonly reports: AgentReport[] = []
  /** Ends every stream that is opened with this error, when set. */
  refusal: Partial<ServiceError> | undefined
  #hub: TestHub | undefined
  #desired: DesiredModels = { models: [] }
  readonly #streams: ServerDuplexStream<AgentReport, DesiredModels>[] = []

  static async start(): Promise<ScriptedDistribution> {
    const distribution = new ScriptedDistribution()
    distribution.#hub = await TestHub.start({
      distribution: {
        follow: (stream) => {
          if (distribution.refusal) {
            stream.emit('error', distribution.refusal)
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

  /** Publishes this version of the model and has it served. */
  want(options: PublishOptions, rules?: SwitchRules): void {
    const { wanted, envelope, model } = publish(options)
    for (const blob of [envelope, model]) this.hub.addBlob(blob)
    this.desire([{ ...wanted, rules }])
  }

  /** Says this now, and first on every stream from now on. */
  desire(models: DesiredModel[]): void {
    this.#desired = { models }
    for (const stream of this.#streams) stream.write(this.#desired)
  }

  /** What was reported last of the only model. */
  get reported(): AgentReport['models'][number] | undefined {
    return this.reports.at(-1)?.models[0]
  }
}

/** The version of the published model that answers on this port, shown by its answer. */
export async function versionAnswering(port: number): Promise<number | undefined> {
  const inputs = [{ name: 'x', shape: [1, 3], datatype: 'FP32', data: [1, 1, 1] }]
  const url = `http://127.0.0.1:${port}/v2/models/traffic/infer`
  const response = await fetch(url, { method: 'POST', body: JSON.stringify({ inputs }) }).catch(
    () => undefined,
  )
  if (response?.status !== 200) return undefined
  const body = (await response.json()) as { model_version: string; outputs: { data: number[] }[] }
  const version = body.outputs[0]?.data[0]
  if (body.model_version !== String(version))
    throw new Error(`version ${version} says: ${body.model_version}`)
  return version
}
