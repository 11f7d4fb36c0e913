// A road sensor goes silent, so that its traffic signal falls back to a timer.
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connectAsync, type MqttClient } from 'mqtt'
import { parse } from 'yaml'
import { startBroker } from '#e2e/broker/on-node.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { deleteNamespace } from '#e2e/product/campaign-namespace.ts'
import { type Ref, waitForRollout } from '#e2e/product/campaign-status.ts'
import { apply, waitForProfile } from '#e2e/product/device-scenario.ts'
import { applyOwnModelFile, exampleFolder, type Manifest } from '#e2e/product/example.ts'
import { namespaceManifest } from '#e2e/product/install.ts'
import { EDGE_NODES } from './edge-faults.ts'
import type { Observer } from './observer.ts'
import { TIMEOUT_MS, withKind } from './workload.ts'

const [NODE] = EDGE_NODES
const PROFILE: Ref = { namespace: 'alerts-roads', name: 'traffic' }
const READING = {
  speed: 1,
  density: 0.1,
  upstream_speed: 1,
  upstream_density: 0.1,
  downstream_speed: 1,
  downstream_density: 0.1,
  limit: 1,
  service: 1,
  entered: 0.5,
  left: 0.5,
}

export async function silenceSensor(observer: Observer): Promise<void> {
  const { cluster } = observer
  const fault = 'silent sensor'
  const alert = 'TributaryActuatorFailSafe'
  const broker = await startBroker(cluster, NODE)
  const client = await connectAsync(broker.address)
  try {
    await deploy(cluster, broker.address)
    await whileSending(client, async () => waitForCommand(client))
    await observer.expectAlert({ fault, alert, cause: 'predictions have stopped' })
    await observer.expectWhy(fault, withKind('deviceprofile', PROFILE), 'FailSafe')
    await whileSending(client, async () => observer.expectResolved(fault, alert))
    await deleteNamespace(cluster, PROFILE.namespace)
  } finally {
    await client.endAsync()
    await broker.stop()
  }
}

async function deploy(cluster: Cluster, address: string): Promise<void> {
  const read = async (file: string): Promise<Manifest> => {
    const text = await readFile(path.join(exampleFolder('traffic'), file), 'utf8')
    return parse(
      text.replaceAll(/mqtt:\/\/[^']+/g, address).replace('stepSeconds: 60', 'stepSeconds: 1'),
    ) as Manifest
  }
  const signals = {
    name: 'signals',
    model: 'traffic-forecast',
    dataset: 'traffic',
    mqtt: { address, topic: 'signals/{device}' },
    switchOn: { atLeast: 2, payload: 'relief' },
    switchOff: { below: 2, payload: 'normal' },
    failSafe: { afterSeconds: 10, payload: 'timer' },
  }
  await apply(cluster, PROFILE, namespaceManifest(PROFILE.namespace))
  await apply(cluster, PROFILE, await applyOwnModelFile(cluster, 'traffic', PROFILE.namespace))
  await waitForRollout(cluster, { ...PROFILE, name: signals.model }, TIMEOUT_MS)
  const profile = await read('sensors/device-profile.yaml')
  const nodeSelector = { matchLabels: { 'kubernetes.io/hostname': NODE } }
  await apply(cluster, PROFILE, { ...profile, spec: { ...profile.spec, nodeSelector, actuators: [signals] } })
  await waitForProfile(cluster, PROFILE, 'NoReadings')
}

/** Sends a reading every second while `work` runs. */
async function whileSending(client: MqttClient, work: () => Promise<void>): Promise<void> {
  const done = new AbortController()
  const send = async (): Promise<void> => {
    while (!done.signal.aborted) {
      await sleep(1000 - (Date.now() % 1000))
      const time = new Date(Math.round(Date.now() / 1000) * 1000).toISOString()
      await client.publishAsync(`traffic/${NODE}/ring-road/minute`, JSON.stringify({ time, ...READING }), {
        qos: 1,
      })
    }
  }
  await Promise.all([send(), work().finally(() => done.abort())])
}

async function waitForCommand(client: MqttClient): Promise<void> {
  const commands: string[] = []
  client.on('message', (_topic, payload) => commands.push(payload.toString()))
  await client.subscribeAsync('signals/ring-road', { qos: 1 })
  await waitFor({ what: 'a predicted command', timeoutMs: TIMEOUT_MS }, () =>
    Promise.resolve(commands.find((command) => command !== 'timer')),
  )
}
