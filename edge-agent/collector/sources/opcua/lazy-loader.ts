// Loads the OPC UA connection module on demand, so that MQTT-only collectors use less memory.
import type { Problem } from '../../problems.ts'
import type { OpcUaConnection } from './connection.ts'

export class LazyOpcUa<Connection extends OpcUaConnection> {
  #loaded: Connection | undefined
  #failure: Problem | undefined

  /** Once the module has loaded, keeps the connection open until the signal aborts. */
  constructor(address: string, loading: Promise<Connection>, signal: AbortSignal) {
    loading.then(
      (connection) => {
        this.#loaded = connection
        connection.run(signal).catch(() => {})
      },
      (error: unknown) => {
        this.#failure = { reason: 'SourceUnreachable', message: `${address}: ${String(error)}` }
      },
    )
  }

  get loaded(): Connection | undefined {
    return this.#loaded
  }

  get problem(): Problem | undefined {
    return this.#failure ?? this.#loaded?.problem
  }
}
