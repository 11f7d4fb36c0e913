// Sums the collectors' reports by sensor and by actuator. The result's size does not grow with the fleet.
import type { CollectorProblem, SourcesState, SourceTotals } from '#federation/wire/generated/tributary.ts'
import { sumBy } from '#util/sum.ts'
import type { ValidCollectorReport } from './collector-report.ts'

/** Twice a profile's limit, because old and new collectors run side by side after an edit. */
const MAX_SOURCES = 32
const MAX_NODES = 50

type Sensor = ValidCollectorReport['sensors'][number]

/** Capped, because a sum of reported counts could exceed what the wire and the API server accept. */
export function sumCapped<Item>(items: readonly Item[], count: (item: Item) => number): number {
  return Math.min(Number.MAX_SAFE_INTEGER, sumBy(items, count))
}

/** The readings that a sensor has lost. Every release reports these three counters. */
export const countDropped = ({ refused, late, dropped }: Sensor): number => refused + late + dropped

/** Undefined unless a device is in fail-safe. The cause is the actuator's problem, or else that of a sensor. */
export function describeFailSafe({
  sensors,
  actuators,
}: ValidCollectorReport): Pick<CollectorProblem, 'reason' | 'message'> | undefined {
  const affected = actuators.filter(({ failSafe }) => failSafe > 0)
  if (affected.length === 0) return undefined
  const devices = sumCapped(affected, ({ failSafe }) => failSafe)
  const names = affected.map(({ name }) => name).join(', ')
  const cause = [...affected, ...sensors].find(({ problemReason }) => problemReason !== '')
  const why = cause
    ? `${cause.name} reports ${cause.problemReason}: ${cause.problemMessage}`
    : 'predictions have stopped'
  return {
    reason: 'FailSafe',
    message: `${devices} ${devices === 1 ? 'device' : 'devices'} of ${names} in fail-safe; ${why}`,
  }
}

export function sumSources(
  nodes: readonly (readonly [string, { report: ValidCollectorReport }])[],
): SourcesState {
  const sensors = nodes.flatMap(([, { report }]) => report.sensors)
  const actuators = nodes.flatMap(([, { report }]) => report.actuators)
  const failSafe = nodes.flatMap(([node, { report }]) => {
    const problem = describeFailSafe(report)
    const source = report.actuators.find((actuator) => actuator.failSafe > 0)?.name ?? ''
    return problem ? [{ node, source, ...problem }] : []
  })
  return {
    sensors: sumByName(sensors, (all) => ({
      devices: sumCapped(all, ({ devices }) => devices),
      dropped: sumCapped(all, countDropped),
    })),
    actuators: sumByName(actuators, (all) => ({
      devices: sumCapped(all, (actuator) => actuator.failSafe),
      failSafeNodes: all.filter((actuator) => actuator.failSafe > 0).length,
    })),
    dropped: sumCapped(sensors, countDropped),
    // Sorted, so that truncation keeps the same nodes every time.
    failSafe: failSafe.sort((one, other) => (one.node < other.node ? -1 : 1)).slice(0, MAX_NODES),
  }
}

/** Keeps the names that most collectors report. */
function sumByName<Source extends { name: string; problemReason: string }>(
  sources: readonly Source[],
  sum: (all: readonly Source[]) => Partial<SourceTotals>,
): SourceTotals[] {
  return [...Map.groupBy(sources, ({ name }) => name)]
    .sort(([, one], [, other]) => other.length - one.length)
    .slice(0, MAX_SOURCES)
    .map(([name, all]) => ({
      name,
      collectors: all.length,
      failing: all.filter(({ problemReason }) => problemReason !== '').length,
      devices: 0,
      dropped: 0,
      failSafeNodes: 0,
      ...sum(all),
    }))
}
