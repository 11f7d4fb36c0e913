// Device scenario: nodes read simulated road sensors, train on the readings and control traffic signals.
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { connectAsync, type MqttClient } from 'mqtt'
import { parse } from 'yaml'
import type { DeviceProfileStatus } from '#crds/device-profile/device-profile.ts'
import { startBroker } from '#e2e/broker/on-node.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { DISTRICTS, MINUTES_PER_DAY } from '../../examples/traffic/history.ts'
import { type Report, generateReports } from '../../examples/traffic/reports.ts'
import { withSpec } from './campaign-namespace.ts'
import { type Ref, type RoundObject, waitForCompletion, waitForRollout } from './campaign-status.ts'
import { applyModelFile, exampleFolder, readManifest, type Manifest } from './example.ts'
import { edgeNodes, getObject, listObjects, namespaceManifest } from './install.ts'

const MINUTE_MS = 60_000
/** Windows start at multiples of this interval. */
const WINDOW_MS = 20 * MINUTE_MS
const DAY = 1
const ROADS = 80

const roadReadings = (speed: number, density: number) => ({
  speed,
  density,
  upstream_speed: speed,
  upstream_density: density,
  downstream_speed: speed,
  downstream_density: density,
  limit: 1,
  service: speed,
})
const MODEL = 'traffic-forecast'
const JAMMED = { ...roadReadings(0.05, 2), entered: 0.1, left: 0.1 }
const FREE = { ...roadReadings(1, 0.1), entered: 0.5, left: 0.5 }

export interface DeviceResult {
  readonly profile: DeviceProfileStatus | undefined
  readonly round: RoundObject
  /** The commands that a traffic signal received while its road was first jammed and then free. */
  readonly signals: readonly string[]
}

export async function trainOnSensorData(cluster: Cluster, ref: Ref): Promise<DeviceResult> {
  // The camera scenario may run at the same time, with its broker on the first node.
  const broker = await startBroker(cluster, edgeNodes(cluster).at(-1) ?? '')
  const client = await connectAsync(broker.address)
  try {
    await apply(cluster, ref, namespaceManifest(ref.namespace))
    await applyModelFile(cluster, 'traffic', ref.namespace)
    const profile = withBroker(await readSensorProfile(), broker.address)
    await apply(cluster, ref, await readManifest('traffic', 'edge-model'))
    await apply(cluster, ref, profile)
    await waitForProfile(cluster, ref, 'NoReadings')
    const end = Math.floor(Date.now() / WINDOW_MS) * WINDOW_MS
    await publishDay(cluster, client, end - MINUTES_PER_DAY * MINUTE_MS)
    const collecting = await waitForProfile(cluster, ref, 'Collecting', ROADS)
    const round = await readManifest('traffic', 'federated-round')
    // Class weights trade accuracy for recall, and the test compares the accuracy with that of unweighted training.
    // Without them, one day teaches the rare jams only at the full learning rate.
    await apply(cluster, ref, withSpec(round, { training: { classWeights: undefined, schedule: undefined } }))
    const completed = await waitForCompletion(cluster, ref, 10 * MINUTE_MS)
    await waitForRollout(cluster, { ...ref, name: MODEL }, 2 * MINUTE_MS, 'v2')
    await replaceCollectors(cluster, ref, withSignals(profile, broker.address))
    return {
      profile: collecting,
      round: completed,
      signals: await collectSignalCommands(cluster, client),
    }
  } finally {
    await client.endAsync()
    await broker.stop()
  }
}

export const readSensorProfile = async (): Promise<Manifest> =>
  parse(
    await readFile(path.join(exampleFolder('traffic'), 'sensors/device-profile.yaml'), 'utf8'),
  ) as Manifest

export async function apply(cluster: Cluster, { namespace }: Ref, manifest: object): Promise<void> {
  const flags = (manifest as Manifest).kind === 'Namespace' ? [] : [`--namespace=${namespace}`]
  await cluster.kubectl(['apply', ...flags, '--filename=-'], { input: JSON.stringify(manifest) })
}

export function withBroker(profile: Manifest, address: string): Manifest {
  const text = JSON.stringify(profile).replaceAll(/mqtt:\/\/[^"]+/g, address)
  return JSON.parse(text) as Manifest
}

function withSignals(profile: Manifest, address: string): Manifest {
  const signals = {
    name: 'signals',
    mqtt: { address, topic: 'signals/{node}/{device}/plan' },
    model: MODEL,
    dataset: 'traffic',
    switchOn: { atLeast: 2, payload: 'relief' },
    switchOff: { below: 2, payload: 'normal' },
    failSafe: { afterSeconds: 86_400, payload: 'timer' },
  }
  return { ...profile, spec: { ...profile.spec, actuators: [signals] } }
}

/** Applies a changed DeviceProfile and waits for its new collectors. */
async function replaceCollectors(cluster: Cluster, ref: Ref, profile: Manifest): Promise<void> {
  const scope = `--namespace=${ref.namespace}`
  const readGeneration = async (): Promise<number | undefined> =>
    (await listObjects<{ metadata: { generation: number } }>(cluster, 'daemonsets', scope))[0]?.metadata
      .generation
  const before = await readGeneration()
  await apply(cluster, ref, profile)
  // Until the operator has changed the DaemonSet, `rollout status` would report the old pods as complete.
  await waitFor({ what: 'a changed DaemonSet', timeoutMs: 2 * MINUTE_MS, intervalMs: 1000 }, async () =>
    (await readGeneration()) === before ? undefined : true,
  )
  await cluster.kubectl(['rollout', 'status', 'daemonset', scope, '--timeout=5m'], {
    timeoutMs: 6 * MINUTE_MS,
  })
}

/** Publishes readings of a jammed road, then of a free road. Returns the commands that the signal received. */
async function collectSignalCommands(cluster: Cluster, client: MqttClient): Promise<string[]> {
  const [node = ''] = edgeNodes(cluster)
  const commands: string[] = []
  client.on('message', (_topic, payload) => {
    // The actuator resends its state, so ignore consecutive duplicates.
    if (payload.toString() !== commands.at(-1)) commands.push(payload.toString())
  })
  await client.subscribeAsync(`signals/${node}/ring-road/plan`, { qos: 1 })
  let timeMs = Math.floor(Date.now() / MINUTE_MS) * MINUTE_MS - 12 * 3_600_000
  for (const road of [JAMMED, FREE]) {
    const before = commands.length
    // Keep publishing one reading per simulated minute, because a new collector may not have subscribed yet.
    // At this pace, the readings of both roads stay in the past until the timeouts.
    await waitFor(
      { what: `a new signal command after [${String(commands)}]`, timeoutMs: 3 * MINUTE_MS, intervalMs: 500 },
      async () => {
        if (commands.length > before) return true
        timeMs += MINUTE_MS
        const message = JSON.stringify({ time: new Date(timeMs).toISOString(), ...road })
        await client.publishAsync(`traffic/${node}/ring-road/minute`, message, { qos: 1 })
        return undefined
      },
    )
  }
  return commands
}

/** Publishes one day of readings. Each node receives the roads of one district. */
async function publishDay(cluster: Cluster, client: MqttClient, beginMs: number): Promise<void> {
  const nodes = edgeNodes(cluster)
  const nodeOf = (district: string): string => nodes[DISTRICTS.findIndex((name) => name === district)] ?? ''
  let sent: Promise<unknown>[] = []
  for (const report of generateReports(DAY, beginMs)) {
    sent.push(publishReport(client, nodeOf(report.district), report))
    if (sent.length === 1_000) {
      await Promise.all(sent)
      sent = []
    }
  }
  await Promise.all(sent)
}

async function publishReport(client: MqttClient, node: string, { segment, message }: Report): Promise<void> {
  const topic = `traffic/${node}/${segment}/minute`
  await client.publishAsync(topic, JSON.stringify(message), { qos: 1 })
}

export async function waitForProfile(
  cluster: Cluster,
  ref: Ref,
  reason: string,
  devices = 0,
): Promise<DeviceProfileStatus | undefined> {
  return await waitFor({ what: `DeviceProfile: ${reason}`, timeoutMs: 5 * MINUTE_MS }, async () => {
    const found = await getObject<{ status?: DeviceProfileStatus }>(cluster, 'deviceprofiles', ref)
    const condition = found?.status?.conditions?.find(({ type }) => type === 'Collecting')
    if (condition?.reason === reason && found?.status?.devices === devices) return found.status
    throw new Error(`${found?.status?.devices} devices, ${condition?.reason}: ${condition?.message}`)
  })
}
