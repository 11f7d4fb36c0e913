// Tests the path from sensor message to actuator command with real collector, agent and broker processes.
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { type MqttClient, connectAsync } from 'mqtt'
import { afterEach, beforeEach, expect, it } from 'vitest'

import { Mosquitto } from '#e2e/broker/mosquitto.ts'
import { testCertificate } from '#federation/wire/testing/certificate.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { applyDataSettings } from '#training/data/data.ts'
import { modelBytes, node, x } from '#training/testdata/models.ts'

import { startCollector } from '../../testing/collector-process.ts'
import { type EdgeProcess, startEdgeProcess } from '../../testing/edge-process.ts'
import { SIGNING } from '../../testing/published-models.ts'
import { ScriptedDistribution } from '../../testing/scripted-distribution.ts'

let folder: string
let broker: Mosquitto
let device: MqttClient
let distribution: ScriptedDistribution
let agentPort: number
let processes: EdgeProcess[]
/** Commands received by the device. */
let commands: string[]
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'actuators-'))
  broker = await Mosquitto.start()
  device = await connectAsync(`mqtt://127.0.0.1:${broker.port}`)
  commands = []
  device.on('message', (topic, payload) => commands.push(`${topic} ${payload.toString()}`))
  await device.subscribeAsync('press/+/valve')
  distribution = await ScriptedDistribution.start()
  const model = modelBytes({ nodes: [node('Identity', ['x'], 'y')], inputs: [x('batch', 1)] })
  distribution.rollOut({
    model: applyDataSettings(model, JSON.stringify({ columns: [{ name: 'pressure' }] })),
  })
  agentPort = await findStablePort()
  processes = []
})
afterEach(async () => {
  for (const running of processes) await running.kill('SIGKILL')
  await device.endAsync(true)
  await broker.remove()
  distribution.hub.close()
  await rm(folder, { recursive: true })
})

async function startAgent(...more: string[]): Promise<EdgeProcess> {
  const flags = ['agent', '--state-folder', join(folder, 'agent'), '--port', String(agentPort)]
  const settings = { hub: distribution.hub.endpoint, environment: SIGNING }
  const running = await startEdgeProcess(folder, [...flags, '--host', '127.0.0.1', ...more], settings)
  processes.push(running)
  return running
}

async function start(agent?: object, sensorName = 'gauges', afterSeconds = 3): Promise<EdgeProcess> {
  const address = `mqtt://127.0.0.1:${broker.port}`
  const sensor = {
    name: sensorName,
    mqtt: { address, topic: 'press/{device}/pressure' },
    properties: [{ name: 'pressure' }],
    retentionSeconds: 3600,
    maximumBytes: 2 ** 24,
  }
  const actuator = {
    name: 'valves',
    mqtt: { address, topic: 'press/{device}/valve' },
    model: 'city.traffic',
    sensor: sensorName,
    input: { columns: ['pressure'] },
    on: { level: 8, payload: 'open' },
    off: { level: 6, payload: 'close' },
    failSafe: { afterSeconds, payload: 'safe' },
  }
  const settings = { hub: distribution.hub.endpoint, sensors: [sensor], actuators: [actuator], agentPort }
  const running = await startCollector(folder, { ...settings, agent })
  processes.push(running)
  return running
}

/** Publishes readings until the device receives the expected command. */
async function expectCommand(pressure: number, want: string): Promise<void> {
  await expect
    .poll(async () => {
      await device.publishAsync('press/a/pressure', String(pressure))
      return commands.at(-1)
    })
    .toBe(`press/a/valve ${want}`)
}

it('sends the fail-safe command while the agent is down, even after a collector restart', async () => {
  const agent = await startAgent()
  const collector = await start()
  await expectCommand(9, 'open')
  await expectCommand(1, 'close')
  await expectCommand(9, 'open')
  await agent.kill('SIGKILL')
  // Readings continue; only the predictions are missing.
  await expectCommand(9, 'safe')
  const before = commands.length
  await collector.kill('SIGKILL')
  await start()
  await expect.poll(() => commands.slice(before)).toEqual(['press/a/valve safe'])
  await startAgent()
  await expectCommand(9, 'open')
})

it('sends the fail-safe command to a device that has been silent since its sensor was renamed', async () => {
  await startAgent()
  // The fail-safe must not trigger before the kill, even on a stalled machine. That would remove the device from the
  // persisted list.
  const collector = await start(undefined, 'gauges', 3600)
  await expect
    .poll(async () => {
      await expectCommand(9, 'open')
      return (await readdir(folder, { recursive: true })).join('\n')
    })
    .toMatch(/valves.devices-v1.json$/m)
  await collector.kill('SIGKILL')
  await start(undefined, 'renamed')
  await expect.poll(() => commands.at(-1)).toBe('press/a/valve safe')
})

it("still reaches the agent after the agent's TLS certificate and tokens are rotated", async () => {
  const agentDir = join(folder, 'protection')
  const collectorDir = join(folder, 'secrets', 'access')
  const write = async (into: string, files: Record<string, string>) => {
    await mkdir(into, { recursive: true })
    for (const [name, text] of Object.entries(files)) await writeFile(join(into, name), text)
  }
  const rotate = async (inference: string) => {
    const { certificate, key, authority } = await testCertificate('agent.example')
    await write(agentDir, { 'tls.crt': certificate, 'tls.key': key, inference, feedback: 'labels' })
    return async () => await write(collectorDir, { 'tls.crt': certificate, 'ca.crt': authority, inference })
  }
  const updateCollector = await rotate('first')
  await updateCollector()
  await startAgent('--tls-folder', agentDir, '--tokens-folder', agentDir)
  await start({ secret: 'access', tls: true })
  await expectCommand(9, 'open')
  const updateAgain = await rotate('second')
  // The agent has the new token, but the collector still has the old token.
  await expectCommand(9, 'safe')
  await updateAgain()
  await expectCommand(1, 'close')
})
