// Actuator target that writes to a node on an OPC UA server.
import type { Actuator } from '../../actuators/settings.ts'
import type { Target } from '../../actuators/target.ts'
import type { OpcUaConnections } from './opcua.ts'
import type { OpcUaTargetSettings } from './settings.ts'
import { fillPayload } from '../../actuators/payload.ts'

type Settings = Pick<Actuator, 'on' | 'off' | 'failSafe'> & { readonly opcua: OpcUaTargetSettings }

export function createOpcUaTarget({ opcua, on, off, failSafe }: Settings, servers: OpcUaConnections): Target {
  // List the fail-safe payload first, because only the first mismatch is reported.
  const payloads = {
    ...(failSafe && { failSafe: fillPayload(failSafe.payload, '', null) }),
    ...(on && { switchOn: fillPayload(on.payload, '', 0) }),
    ...(off && { switchOff: fillPayload(off.payload, '', 0) }),
  }
  const output = { nodeId: opcua.nodeId, payloads }
  const writer = servers.addOutput(opcua, output)
  return {
    get connection() {
      return writer.loaded?.connection
    },
    get problem() {
      return writer.problem ?? writer.loaded?.getOutputProblem(output)
    },
    checkPayload: (payload) => writer.loaded?.checkPayload(output, payload),
    send: async (_device, payload) => {
      if (!writer.loaded) throw new Error('not connected to the server yet')
      await writer.loaded.write(output, payload)
    },
  }
}
