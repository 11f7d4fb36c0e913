// Manages OPC UA connections. Each sensor has its own connection. Actuators on the same server share one.
import { LazyOpcUa } from './lazy-loader.ts'
import type { OpcUaSettings } from './settings.ts'
import type { SensorValues } from './values.ts'
import type { OpcUaWriter, Output } from './writer.ts'
import type { OpcUaOptions } from './connection.ts'
import { type ConnectionsOptions, toReconnectOptions } from '../options.ts'
import type { Source } from '../source.ts'

type Options = ConnectionsOptions & Pick<OpcUaOptions, 'retryMs'>

export class OpcUaConnections {
  readonly #options: Options
  readonly #shared = new Map<
    string,
    { readonly writer: LazyOpcUa<OpcUaWriter>; readonly outputs: Output[] }
  >()

  constructor(options: Options) {
    this.#options = options
  }

  watch(server: OpcUaSettings, values: SensorValues): Source {
    const options = this.#buildOptions(server)
    const loading = import('./reader.ts').then(({ OpcUaReader }) => new OpcUaReader(options, values))
    return new LazyOpcUa(server.address, loading, this.#options.signal)
  }

  /** Registers an actuator's node and returns the connection that writes to that node. */
  addOutput(server: OpcUaSettings, output: Output): LazyOpcUa<OpcUaWriter> {
    const key = JSON.stringify([server.address, server.secret, server.security])
    const shared = this.#shared.get(key)
    shared?.outputs.push(output)
    if (shared) return shared.writer
    const outputs = [output]
    const options = this.#buildOptions(server)
    const loading = import('./writer.ts').then(({ OpcUaWriter }) => new OpcUaWriter(options, outputs))
    const writer = new LazyOpcUa(server.address, loading, this.#options.signal)
    this.#shared.set(key, { writer, outputs })
    return writer
  }

  #buildOptions(server: OpcUaSettings): OpcUaOptions {
    const { node, certificatesFolder, retryMs } = this.#options
    const common = toReconnectOptions(server, this.#options)
    return { ...common, security: server.security, certificatesFolder, node, retryMs }
  }
}
