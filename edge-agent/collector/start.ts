// Runs the collector of one DeviceProfile on one node: stores sensor readings, drives actuators from model predictions
// and reports its state. It keeps running when sources or the receiver of its reports are unreachable.
import { join } from 'node:path'

import type { RunningOffers } from '../offers/offers.ts'
import { Actuators, type ActuatorsOptions } from './actuators/actuators.ts'
import { EchoFilter } from './actuators/echo-filter.ts'
import type { Actuator } from './actuators/settings.ts'
import type { Target } from './actuators/target.ts'
import { Collector, getDatabasePath } from './collector.ts'
import { CommitScheduler } from './commit-scheduler.ts'
import type { CollectionConfiguration, Sensor } from './configuration.ts'
import { AgentClient } from './predictions/agent-client.ts'
import { AgentConnection, type AgentProtection } from './predictions/agent-connection.ts'
import { Predictors } from './predictions/predictors.ts'
import type { ReportSource } from './reporter.ts'
import type { Row } from './row.ts'
import { watchCamera } from './sources/camera/camera.ts'
import { MqttConnections, type Subscriber } from './sources/mqtt/mqtt.ts'
import { createMqttTarget } from './sources/mqtt/target.ts'
import { OpcUaConnections } from './sources/opcua/opcua.ts'
import { watchSensor } from './sources/opcua/sensor.ts'
import { createOpcUaTarget } from './sources/opcua/target.ts'
import type { SensorSink, Source } from './sources/source.ts'
import { Reports } from './twins/reports.ts'
import type { ConnectionsOptions } from './sources/options.ts'

export interface CollectOptions extends ConnectionsOptions, Pick<ActuatorsOptions, 'isStopped'> {
  readonly configuration: CollectionConfiguration
  readonly learned?: ReadonlyMap<string, readonly string[]>
  /** UID of the DeviceProfile. */
  readonly profile: string
  readonly readingsFolder: string
  /** Starts to send the collector's reports, until the signal aborts. */
  readonly startReporting: (source: ReportSource) => void
  /** Address of the node's agent, such as http://192.0.2.7:8000, or unix:PATH at a site. */
  readonly agent: string
  /** Worker entry module that dispatches to EDGE_ROLES. */
  readonly threadEntry: URL
  readonly softwareVersion: string
  /** Unix milliseconds. */
  readonly now: () => number
}

/** Short enough that a fail-safe is sent within a second of its deadline. A twin waits at most this long for its batch. */
const TICK_MS = 250

const clock = () => performance.now()

/** Runs until the signal aborts, then persists all rows and rejects with the signal's reason. */
export async function runCollector(options: CollectOptions): Promise<never> {
  const { configuration, readingsFolder: dir, now, signal, softwareVersion, profile } = options
  const { sensors } = configuration
  const agent = new AgentClient(options.agent, signal, getAgentProtection(options))
  const predictors = new Predictors({ sensors, agent, now, clock, learned: options.learned })
  const onRow = (row: Row) => {
    predictors.take(row)
  }
  const collector = new Collector({ ...options, sensors, folder: dir, onRow })
  collector.resume(now())
  const commits = new CommitScheduler({
    write: async () => {
      await collector.write(now())
    },
    flush: async () => {
      await collector.flush(now())
    },
  })
  const connections = {
    brokers: new MqttConnections(options),
    servers: new OpcUaConnections(options),
    echoes: new EchoFilter(clock),
  }
  const sources = sensors.map((sensor, index) => {
    const confirm = (device: string) => {
      predictors.confirm(sensor.name, device)
    }
    // If the disk is full, acknowledge anyway. Otherwise the broker would stop the messages that actuators need.
    const persist = async () => {
      if (!collector.isFailing(index)) await commits.request()
    }
    const sink = { ...collector.createSink(index), confirm }
    return openSource(sensor, { ...options, ...connections, sink, persist, state: collector.getState(index) })
  })
  const getPath = (sensor: Sensor) => getDatabasePath(sensor, dir)
  const actuators = new Actuators({
    ...options,
    predictors,
    createTarget: (actuator) => createTarget(actuator, options.node, connections),
    getDatabasePath: getPath,
  })
  const findActuator = (name: string) => actuators.find(name)
  const reports =
    configuration.reporting && new Reports(configuration.reporting, { predictors, findActuator, clock })
  predictors.restore(getPath)
  const ticker = setInterval(() => {
    actuators.tick()
    reports?.tick()
  }, TICK_MS)
  const offers = await offerModels(options, connections)
  const report = () => ({
    profile,
    softwareVersion,
    offers: offers?.report(),
    reporting: reports?.report(),
    sensors: collector.report(now(), sources),
    actuators: actuators.report(),
  })
  options.startReporting({ report, twins: reports?.sender })
  try {
    await commits.run(signal)
    throw signal.reason
  } finally {
    clearInterval(ticker)
    await collector.close()
  }
}

interface Connections {
  readonly brokers: MqttConnections
  readonly servers: OpcUaConnections
  readonly echoes: EchoFilter
}

interface SensorContext extends Connections, CollectOptions, Pick<Subscriber, 'persist' | 'state'> {
  readonly sink: SensorSink
}

function getAgentProtection({ configuration, secretsFolder }: CollectOptions): AgentProtection | undefined {
  const { agent } = configuration
  return agent && { folder: join(secretsFolder, agent.secret), tls: agent.tls }
}

async function offerModels(
  options: CollectOptions,
  { brokers }: Connections,
): Promise<RunningOffers | undefined> {
  const { offers } = options.configuration
  if (!offers) return undefined
  // Imported late, so that other collectors do not pay for the servers in memory.
  const { createAgentSource } = await import('../offers/agent-source.ts')
  const { startOffers } = await import('../offers/offers.ts')
  const source = createAgentSource(
    new AgentConnection(options.agent, getAgentProtection(options)),
    options.signal,
  )
  const nodeAddress = new URL(options.agent).hostname.replace(/^\[(.+)\]$/, '$1')
  return startOffers(offers, { ...options, source, brokers, nodeAddress })
}

function openSource(sensor: Sensor, context: SensorContext): Source {
  const { name, mqtt, opcua, camera, maximumBytes } = sensor
  if (camera) return watchCamera(sensor, camera, context)
  if (opcua) return watchSensor(sensor, opcua, context)
  if (!mqtt) throw new Error('sensor has no source')
  const { brokers, echoes, persist, state, now } = context
  const { take, skip } = context.sink
  const takeUnlessOwn: typeof take = (message) => {
    if (echoes.has(mqtt.address, message.topic, message.payload))
      skip('ownCommand', "message is an actuator's own command")
    else take(message)
  }
  const sink = { take: takeUnlessOwn, skip }
  const wantsRetained = sensor.properties.some(({ carryForwardSeconds }) => carryForwardSeconds !== undefined)
  const hasLabel = sensor.frames !== undefined
  return brokers.subscribe(mqtt, { name, maximumBytes, hasLabel, wantsRetained, sink, persist, state, now })
}

function createTarget(actuator: Actuator, node: string, { brokers, servers, echoes }: Connections): Target {
  const { mqtt, opcua } = actuator
  if (opcua) return createOpcUaTarget({ ...actuator, opcua }, servers)
  if (!mqtt) throw new Error('actuator has no target')
  return createMqttTarget({ ...actuator, mqtt }, node, { brokers, echoes })
}
