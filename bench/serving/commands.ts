// Compares the time from a reading's publication to its command with a script that runs the model in its MQTT callback.
import { type EventEmitter, once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'

import { connectAsync, type MqttClient } from 'mqtt'

import { bundlePath } from '#build/images/bundle.ts'
import { type Row, row } from '#build/report/rows.ts'
import { Mosquitto } from '#e2e/broker/mosquitto.ts'
import { startCollector } from '#edge-agent/testing/collector-process.ts'
import { applyDataSettings } from '#training/data/data.ts'
import { modelBytes, node, x } from '#training/testdata/models.ts'

import { median } from '../statistics.ts'
import { type Agent, startService } from './servers.ts'

const READINGS = 400
const PAUSE_MS = 10

export const GAUGE = applyDataSettings(
  modelBytes({ nodes: [node('Identity', ['x'], 'y')], inputs: [x('batch', 1)] }),
  JSON.stringify({ columns: [{ name: 'pressure' }] }),
)

export async function compareCommands(folder: string, agent: Agent, python: string): Promise<Row> {
  await using cleanUp = new AsyncDisposableStack()
  const broker = cleanUp.adopt(await Mosquitto.start(), async (started) => await started.remove())
  const address = `mqtt://127.0.0.1:${broker.port}`
  const device = cleanUp.adopt(await connectAsync(address), async (client) => await client.endAsync(true))
  await device.subscribeAsync('+/a/valve')
  const sensor = {
    name: 'gauges',
    mqtt: { address, topic: 'collector/{device}/pressure' },
    properties: [{ name: 'pressure' }],
    retentionSeconds: 3600,
    maximumBytes: 2 ** 24,
  }
  const actuator = {
    name: 'valves',
    mqtt: { address, topic: 'collector/{device}/valve' },
    model: 'gauge',
    sensor: sensor.name,
    input: { columns: ['pressure'] },
    on: { level: 8, payload: 'open' },
    off: { level: 6, payload: 'close' },
  }
  const settings = { hub: agent.hub, sensors: [sensor], actuators: [actuator], agentPort: agent.port }
  const collector = await startCollector(folder, { ...settings, program: bundlePath('edge-agent') })
  cleanUp.defer(async () => {
    await collector.kill('SIGKILL')
  })
  const script = startService(folder, python, 'mqtt', broker.port)
  cleanUp.defer(async () => {
    await script.stop()
  })
  const ours = await measure(device, 'collector')
  const theirs = await measure(device, 'script')
  return row({
    name: 'Median time from a reading at the broker to its command, against a script with paho-mqtt',
    value: ours / theirs,
    goal: 0.5,
    direction: 'atMost',
    note: `${ours.toPrecision(3)} ms against ${theirs.toPrecision(3)} ms; only the collector also stores the reading`,
  })
}

/** Each reading switches the valve. Readings without a command are sent while the program starts, and do not count. */
async function measure(device: MqttClient, program: string): Promise<number> {
  const times: number[] = []
  for (let sent = 0; times.length < READINGS; sent++) {
    if (sent > 2 * READINGS) throw new Error(`the ${program} sent only ${times.length} commands`)
    const start = performance.now()
    device.publish(`${program}/a/pressure`, sent % 2 === 0 ? '9' : '1')
    const command = once(device as unknown as EventEmitter, 'message', { signal: AbortSignal.timeout(1000) })
    if (await command.catch(() => undefined)) times.push(performance.now() - start)
    await delay(PAUSE_MS)
  }
  return median(times)
}
