// What an actuator sends its messages over: a connection that comes and goes.
import type { Actuator } from '../configuration.ts'
import type { Trouble } from '../problems.ts'
import type { Connections } from '../sources/connections.ts'

export interface Target {
  /** Each is another object; undefined while there is none. */
  readonly connection: object | undefined
  /** Why there is none. */
  readonly trouble: Trouble | undefined
  /** Resolves when the other side has it. */
  readonly send: (device: string, payload: string) => Promise<void>
}

/** @param node its name */
export function targetOf({ mqtt, opcua }: Actuator, node: string, connections: Connections): Target {
  if (opcua) {
    const server = connections.toServer(opcua)
    return sendingOver(server, async (_device, payload) => await server.write(opcua.nodeId, payload))
  }
  if (!mqtt) throw new Error('an actuator has no target')
  const broker = connections.to(mqtt)
  const levels = mqtt.topic.split('/')
  return sendingOver(broker, async (device, payload) => {
    const names = new Map([
      ['{device}', device],
      ['{node}', node],
    ])
    await broker.publish(levels.map((level) => names.get(level) ?? level).join('/'), payload)
  })
}

function sendingOver(way: Omit<Target, 'send'>, send: Target['send']): Target {
  return {
    get connection() {
      return way.connection
    },
    get trouble() {
      return way.trouble
    },
    send,
  }
}
