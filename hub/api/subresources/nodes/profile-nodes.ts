// Lists a DeviceProfile's collectors with their sensors and actuators.
import {
  NO_ZONE,
  PROFILE_STATES,
  type ProfileNode,
  type ProfileNodePage,
} from '#federation/wire/node-pages.ts'
import type { NodeFacts } from '#federation/wire/node-roster.ts'
import { countDropped, describeFailSafe, sumCapped } from '../../../fleet/collector-totals.ts'
import type { Collectors, CollectorView } from '../../../fleet/collectors.ts'
import { parseParameters } from '../parameters.ts'
import { diagnoseConnection, indexRoster, type Listing, type NodesRequest } from './connection.ts'
import {
  buildPage,
  CommonQuery,
  formatTime,
  type NodeEntry,
  pickProblem,
  type ListedState,
  stateFilter,
} from './page.ts'

const Parameters = CommonQuery.extend({ state: stateFilter(PROFILE_STATES) })

interface Entry extends NodeEntry {
  readonly collector: CollectorView | undefined
}

export function listProfileNodes(collectors: Collectors, request: NodesRequest): Listing<ProfileNodePage> {
  const { uid, namespace, roster, nowMs } = request
  const connected = collectors.listConnected({ namespace, uid })
  const nodes = indexRoster(roster)
  // A collector runs for a moment after its node stops matching, and the status counts it.
  for (const name of connected.keys()) if (!nodes.has(name)) nodes.set(name, { zone: NO_ZONE })
  const entries = [...nodes].map(([name, facts]): Entry => {
    const collector = connected.get(name) ?? collectors.findDisconnected({ namespace, uid }, name)
    const { state, reason, message } = diagnose(collector, facts, nowMs)
    return { name, zone: facts.zone, state, reason, message, collector }
  })
  const reports = [...connected.values()].map(({ report }) => report)
  const sensors = reports.flatMap((report) => report.sensors)
  const header = {
    uid,
    time: new Date(nowMs).toISOString(),
    notes: roster.notes,
    totals: {
      collectors: connected.size,
      devices: sumCapped(sensors, ({ devices }) => devices),
      rows: sumCapped(sensors, ({ rows }) => rows),
      dropped: sumCapped(sensors, countDropped),
      failSafeDevices: sumCapped(reports, ({ actuators }) =>
        sumCapped(actuators, ({ failSafe }) => failSafe),
      ),
    },
  }
  const rules = { states: PROFILE_STATES, describe: (entry: Entry) => describe(entry, nowMs) }
  return {
    nodes: entries.length,
    getPage: (parameters) => ({
      ...header,
      ...buildPage(entries, parseParameters(Parameters, parameters), rules),
    }),
  }
}

function diagnose(collector: CollectorView | undefined, facts: NodeFacts, nowMs: number): ListedState {
  const connection = collector ?? { isConnected: false, lastSeenMs: 0 }
  const failSafe = collector?.isConnected ? describeFailSafe(collector.report) : undefined
  if (failSafe) return { state: 'FailSafe', ...failSafe }
  return diagnoseConnection('the collector', facts, connection, nowMs) ?? diagnoseSources(collector)
}

function diagnoseSources(collector: CollectorView | undefined): ListedState {
  const { sensors = [], actuators = [], offers } = collector?.report ?? {}
  const failing = [...sensors, ...actuators, ...(offers?.models ?? [])].find(
    (each) => each.problemReason !== '',
  )
  if (failing)
    return {
      state: 'Failed',
      reason: failing.problemReason,
      message: `${failing.name}: ${failing.problemMessage}`,
    }
  if (sensors.length === 0) return { state: 'Idle' }
  if (sensors.some(({ devices }) => devices > 0)) return { state: 'Collecting' }
  return { state: 'Idle', reason: 'NoReadings', message: 'no device has sent readings recently' }
}

function describe({ collector, ...entry }: Entry, nowMs: number): ProfileNode {
  if (!collector) return { ...entry, connected: false, sensors: [], actuators: [], offers: [] }
  const { softwareVersion, sensors, actuators, offers } = collector.report
  return {
    ...entry,
    connected: collector.isConnected,
    lastContact: formatTime(collector.lastSeenMs, nowMs),
    softwareVersion,
    sensors: sensors.map((sensor) => ({
      name: sensor.name,
      devices: sensor.devices,
      rows: sensor.rows,
      dropped: countDropped(sensor),
      skipped: sensor.skipped,
      guessed: sensor.guessed,
      ...pickProblem(sensor),
      lastReading: formatTime(sensor.lastReadingUnixMs, nowMs),
    })),
    actuators: actuators.map((actuator) => ({
      name: actuator.name,
      sent: actuator.sent,
      failSafeDevices: actuator.failSafe,
      ignored: actuator.ignored,
      ...pickProblem(actuator),
    })),
    offers: (offers?.models ?? []).map((offer) => ({
      name: offer.name,
      version: offer.version,
      ...pickProblem(offer),
    })),
  }
}
