// The collector of one DeviceProfile on one node: hears its sensors, keeps their rows, tells its actuators what models say of them, and
// reports to the hub. Neither a source nor the hub has to be there.
import type { Logger } from 'pino'

import { sleep } from '#federation/wire/backoff.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'

import { Actuators } from './actuators/actuators.ts'
import { targetOf } from './actuators/target.ts'
import { Collector, fileOf } from './collector.ts'
import type { CollectionConfiguration, Sensor } from './configuration.ts'
import type { Trouble } from './problems.ts'
import { keepReporting } from './reporter.ts'
import type { Row } from './row.ts'
import { Connections } from './sources/connections.ts'
import { topicOf } from './topic.ts'

export interface CollectOptions {
  readonly configuration: CollectionConfiguration
  /** UID of the DeviceProfile. */
  readonly profile: string
  /** Name of the node. */
  readonly node: string
  /** Holds the databases. */
  readonly readingsFolder: string
  /** Holds a folder for each Secret. */
  readonly secretsFolder: string
  /** Keeps the key for OPC UA servers; made when one is needed. */
  readonly certificatesFolder: string
  readonly hub: HubEndpoint
  /** Address of the node's agent, such as http://192.0.2.7:8000 */
  readonly agent: string
  /** A module whose threads run EDGE_ROLES. */
  readonly threadEntry: URL
  readonly softwareVersion: string
  readonly log: Logger
  /** Unix milliseconds. */
  readonly now: () => number
  /** Uniform in [0, 1). */
  readonly random: () => number
  readonly signal: AbortSignal
}

/** What is not on the disk when the process is killed is no older. */
const COMMIT_MS = 1_000
/** A part of the second within which devices are made safe. */
const LOOK_MS = 250

/** How often a step takes the values of an OPC UA server. */
const SAMPLE_MS = 1_000

/** Rejects with the signal's reason, once all rows are on the disk. */
export async function runCollection(options: CollectOptions): Promise<never> {
  const { configuration, readingsFolder: folder, now, signal, softwareVersion, profile } = options
  const { sensors } = configuration
  const onRow = (row: Row) => {
    actuators.take(row)
  }
  const collector = new Collector({ ...options, sensors, folder, onRow })
  const connections = new Connections(options)
  const sources = sensors.map((sensor, place) => listen(sensor, place, { collector, connections, options }))
  const actuators = new Actuators({
    ...options,
    targetOf: (actuator) => targetOf(actuator, options.node, connections),
    fileOf: (sensor) => fileOf(sensor, folder),
  })
  const looking = setInterval(() => {
    actuators.look()
  }, LOOK_MS)
  const report = () => {
    const troubles = sources.map((source) => source.trouble)
    const heard = collector.report(now(), troubles)
    return { profile, softwareVersion, sensors: heard, actuators: actuators.report() }
  }
  // It ends with the signal alone.
  keepReporting({ ...options, report }).catch(() => {})
  collector.resume(now())
  try {
    for (let startMs = performance.now(); !signal.aborted; startMs = performance.now()) {
      await collector.write(now())
      await sleep(Math.max(0, COMMIT_MS - (performance.now() - startMs)), signal).catch(() => {})
    }
    await collector.write(now())
    throw signal.reason
  } finally {
    clearInterval(looking)
    await collector.close()
  }
}

interface Hearing {
  readonly collector: Collector
  readonly connections: Connections
  readonly options: CollectOptions
}

function listen(
  { mqtt, opcua, properties, stepSeconds }: Sensor,
  place: number,
  { collector, connections, options }: Hearing,
): { readonly trouble: Trouble | undefined } {
  const { node, now } = options
  const take = (topic: string, payload: Uint8Array) => {
    collector.take(place, { topic, payload, arrivedMs: now() })
  }
  if (mqtt) return connections.subscribe(mqtt, { filter: topicOf(mqtt.topic, node).filter, onMessage: take })
  if (!opcua) throw new Error('a sensor has no source')
  return connections.watch(opcua, {
    nodeIds: properties.map(({ name, field = name }) => field),
    // A value that does not change is still there in each step.
    everyMs: stepSeconds === undefined ? undefined : SAMPLE_MS,
    onValues: (values) => {
      take('', Buffer.from(JSON.stringify(values)))
    },
  })
}
