// A connection to an OPC UA server whose code is loaded when there is one: collectors of MQTT sensors alone stay small.
import type { Trouble } from '../problems.ts'
import type { OpcUaConnection, OpcUaOptions } from './opcua.ts'

export class LazyOpcUa {
  readonly #loading: Promise<OpcUaConnection>
  #loaded: OpcUaConnection | undefined
  #failure: Trouble | undefined

  /** Opens it, for as long as the signal allows. */
  constructor(options: OpcUaOptions, signal: AbortSignal) {
    this.#loading = import('./opcua.ts').then(({ OpcUaConnection }) => {
      this.#loaded = new OpcUaConnection(options)
      this.#loaded.run(signal).catch(() => {})
      return this.#loaded
    })
    this.#loading.catch((error: unknown) => {
      this.#failure = { reason: 'SourceUnreachable', message: `${options.address}: ${String(error)}` }
    })
  }

  /** Each is another object; undefined while there is none. */
  get connection(): object | undefined {
    return this.#loaded?.connection
  }

  /** Why there is none. */
  get trouble(): Trouble | undefined {
    return this.#failure ?? this.#loaded?.trouble
  }

  /** Writes the text as a value of the node's type. */
  async write(nodeId: string, text: string): Promise<void> {
    await (await this.#loading).write(nodeId, text)
  }
}
