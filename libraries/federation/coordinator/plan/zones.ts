// Validates a plan's zones, each of which has one edge controller. No node may be in two zones. Each zone must be able
// to reach its quorum before the round ends. The strategy must be able to merge sums.
import * as z from 'zod'
import type { StrategyConfiguration } from '#federation/aggregation/configuration.ts'
import { createStrategy } from '#federation/aggregation/create-strategy.ts'
import { name, seconds } from './fields.ts'

export const MAX_ZONES = 1000

/** A zone's name is a node label value. It is also used as a directory name. */
const zoneName = z
  .string()
  .max(63)
  .regex(/^[A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9])?$/, 'is not a valid label value')

export const PlannedZone = z.object({
  name: zoneName,
  /** Always empty, because edge controllers cannot be nested. */
  parent: z.string().max(0, 'must be empty: edge controllers connect directly to the hub'),
  node: name,
  pod: name,
  epoch: z.int().min(1),
  nodes: z.array(name).max(20_000),
  minimumUpdates: z.int().min(1),
  deadlineSeconds: seconds,
  replacedWhenLost: z.boolean(),
})
export type PlannedZone = z.infer<typeof PlannedZone>

export interface ZoneProblem {
  /** Index of the zone, then the field name. */
  readonly path: readonly (string | number)[]
  readonly message: string
}

/** Other settings of the plan that the zones must be consistent with. */
export interface ZoneConstraints {
  readonly strategy: StrategyConfiguration
  /** The round's deadline, if a round is planned. */
  readonly deadlineSeconds: number | undefined
}

export function validateZones(
  zones: readonly PlannedZone[],
  { strategy, deadlineSeconds }: ZoneConstraints,
): ZoneProblem[] {
  const { type, allowsTiers } = createStrategy(strategy)
  if (zones.length > 0 && !allowsTiers) {
    return [{ path: [], message: `${type} needs individual updates and does not support edge controllers` }]
  }
  const names = new Set<string>()
  const pods = new Set<string>()
  const zoneByNode = new Map<string, string>()
  return zones.flatMap((zone, index) => {
    const { name, pod, nodes } = zone
    const problems: ZoneProblem[] = []
    if (names.has(name)) problems.push({ path: ['name'], message: `duplicate zone ${name}` })
    if (pods.has(pod)) problems.push({ path: ['pod'], message: `${pod} is the edge controller of two zones` })
    names.add(name)
    pods.add(pod)
    for (const node of nodes) {
      const other = zoneByNode.get(node)
      if (other !== undefined)
        problems.push({ path: ['nodes'], message: `${node} is also in ${other}; a node belongs to one zone` })
      zoneByNode.set(node, name)
    }
    problems.push(...checkLimits(zone, deadlineSeconds))
    return problems.map(({ path, message }) => ({ path: [index, ...path], message }))
  })
}

function checkLimits(zone: PlannedZone, maxSeconds: number | undefined): ZoneProblem[] {
  const { name: label, nodes, minimumUpdates, deadlineSeconds } = zone
  const problems: ZoneProblem[] = []
  if (minimumUpdates > nodes.length) {
    const message = `is ${minimumUpdates}; ${nodes.length} nodes belong to ${label}`
    problems.push({ path: ['minimumUpdates'], message })
  }
  if (maxSeconds !== undefined && deadlineSeconds > maxSeconds) {
    const message = `is ${deadlineSeconds}; must not exceed the round's deadline of ${maxSeconds}`
    problems.push({ path: ['deadlineSeconds'], message })
  }
  return problems
}
