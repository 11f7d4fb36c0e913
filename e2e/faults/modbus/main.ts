/*
 * Runs the flow and the DeviceProfile of examples/modbus between a Modbus server and a collector. Usage: node
 * e2e/faults/modbus/main.ts [--out FILE]
 */
import { mkdtempDisposable, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'

import { checkoutFolder } from '#build/common/paths.ts'
import { type Row, report, row } from '#build/report/rows.ts'
import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { readManifests } from '#crds/validation/read.ts'
import { Mosquitto } from '#e2e/broker/mosquitto.ts'
import {
  type CollectorSettings,
  readReadings,
  startCollector,
} from '#edge-agent/testing/collector-process.ts'
import { startEdgeProcess } from '#edge-agent/testing/edge-process.ts'
import { SIGNING } from '#edge-agent/testing/published-models.ts'
import { ScriptedDistribution } from '#edge-agent/testing/scripted-distribution.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { buildNodeConfig } from '#operator/device-profile/agent-access.ts'
import { aSensorProfile } from '#operator/device-profile/testing/builders.ts'
import { applyDataSettings } from '#training/data/data.ts'
import { modelBytes, node, x } from '#training/testdata/models.ts'

import { type ModbusPlc, type PlcInputs, startNodeRed, startPlc, VERSIONS } from './peers.ts'

const EXAMPLE = join(checkoutFolder, 'examples/modbus')
const WAIT_MS = 60_000
/** Longer than the profile's fail-safe time, so that the fail-safe commands are lost too. */
const OUTAGE_MS = 8_000
const RESTARTS = 3

/** -12.3 °C in two's complement. The speed would be negative if it were read as signed. */
const COLD = [65_413, 40_000] as const
const HOT = [455, 1_200] as const
const READINGS = ['room-1 -12.3 40000', 'room-1 45.5 1200', 'room-2 -12.3 40000', 'room-2 45.5 1200']
/** The coil and the set point register. The model returns its input, and the profile clamps it to 40 °C. */
const OUTPUTS = { cold: [0, 65_413], hot: [1, 400], safe: [1, 180] }

report({ rows: await measure(), versions: VERSIONS })

async function measure(): Promise<Row[]> {
  await using stack = new AsyncDisposableStack()
  const { path: folder } = stack.use(await mkdtempDisposable(join(tmpdir(), 'modbus-')))
  const port = await findStablePort()
  let plc = stack.use(await startPlc(port))
  await startBridgeAndNode(stack, folder, port)
  const { cold, hot, safe } = OUTPUTS
  await timeOutputs(plc, [COLD, HOT], [cold, hot])
  const command = await timeOutputs(plc, [HOT, COLD], [hot, cold])
  const failSafe = await timeOutputs(plc, [HOT, null], [hot, safe])
  const resumed = await timeOutputs(plc, [HOT, COLD], [hot, cold])
  const restarts: number[] = []
  while (restarts.length < RESTARTS) {
    await plc[Symbol.asyncDispose]()
    await delay(OUTAGE_MS)
    plc = stack.use(await startPlc(port))
    restarts.push(await timeOutputs(plc, [HOT, COLD], [hot, cold]))
  }
  const stored = readReadings(folder, 'plant').map(({ device, temperature, speed }) =>
    [device, temperature, speed].join(' '),
  )
  const wrong = stored.filter((reading) => !READINGS.includes(reading))
  const missing = READINGS.filter((reading) => !stored.includes(reading))
  const seconds = (name: string, value: number, goal: number, note: string): Row =>
    row({ name, value, goal, note, unit: 's', direction: 'atMost' })
  return [
    row({
      name: 'register values stored wrongly or never',
      value: wrong.length + missing.length,
      goal: 0,
      unit: 'readings',
      direction: 'atMost',
      note: `${stored.length} rows, with signed and unsigned 16-bit values`,
    }),
    seconds(
      'time from new readings to the coil and the set point',
      Math.max(command, resumed),
      5,
      'polled each second',
    ),
    seconds('time from failing reads to the fail-safe coil and set point', failSafe, 7, 'afterSeconds is 5'),
    seconds(
      'longest time to restore the outputs of a restarted server',
      Math.max(...restarts),
      10,
      `${RESTARTS} restarts`,
    ),
  ]
}

/** Sets the inputs, and returns the seconds until the server has the outputs. */
async function timeOutputs(plc: ModbusPlc, inputs: PlcInputs, expected: number[][]): Promise<number> {
  const beginMs = performance.now()
  for (;;) {
    const outputs = await plc.exchange(inputs)
    const elapsedMs = performance.now() - beginMs
    if (isDeepStrictEqual(outputs, expected)) return elapsedMs / 1000
    if (elapsedMs > WAIT_MS)
      throw new Error(
        `coils and set points are ${JSON.stringify(outputs)}, expected ${JSON.stringify(expected)}`,
      )
    await delay(50)
  }
}

async function startBridgeAndNode(
  stack: AsyncDisposableStack,
  folder: string,
  plcPort: number,
): Promise<void> {
  const broker = stack.adopt(await Mosquitto.start(), async (started) => await started.remove())
  stack.use(
    await startNodeRed(folder, join(EXAMPLE, 'flow.json'), {
      MODBUS_HOST: '127.0.0.1',
      MODBUS_PORT: String(plcPort),
      MQTT_HOST: '127.0.0.1',
      MQTT_PORT: String(broker.port),
    }),
  )
  const distribution = stack.adopt(await ScriptedDistribution.start(), ({ hub }) => hub.close())
  const model = modelBytes({ nodes: [node('Identity', ['x'], 'y')], inputs: [x('batch', 1)] })
  const input = { columns: [{ name: 'temperature' }] }
  distribution.rollOut({ model: applyDataSettings(model, JSON.stringify(input)) })
  const hub = distribution.hub.endpoint
  const agentPort = await findStablePort()
  const flags = ['--state-folder', join(folder, 'agent'), '--port', String(agentPort), '--host', '127.0.0.1']
  const agent = await startEdgeProcess(folder, ['agent', ...flags], { hub, environment: SIGNING })
  stack.defer(async () => {
    await agent.kill('SIGKILL')
  })
  const collector = await startCollector(folder, {
    hub,
    agentPort,
    ...(await readProfile(broker.port, input)),
  })
  stack.defer(async () => {
    await collector.kill('SIGKILL')
  })
}

/** Converts the example's profile as the operator does, for the local broker and the scripted hub's model. */
async function readProfile(
  brokerPort: number,
  input: { columns: { name: string }[] },
): Promise<Pick<CollectorSettings, 'sensors' | 'actuators'>> {
  const [manifest] = readManifests(await readFile(join(EXAMPLE, 'manifests/device-profile.yaml')))
  const spec = DeviceProfileSpec.parse(manifest?.['spec'])
  for (const { mqtt } of [...(spec.sensors ?? []), ...(spec.actuators ?? [])])
    if (mqtt) mqtt.address = `mqtt://127.0.0.1:${brokerPort}`
  for (const actuator of spec.actuators ?? []) actuator.model = 'traffic'
  const profile = { ...aSensorProfile(), namespace: 'city', spec }
  const config = buildNodeConfig(profile, new Map([['traffic', { inputs: [input] }]]))
  return JSON.parse(config) as Pick<CollectorSettings, 'sensors' | 'actuators'>
}
