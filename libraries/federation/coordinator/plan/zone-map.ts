// Finds a node's zone in constant time, because a plan can have thousands of nodes.
import type { PlannedZone } from './zones.ts'

export class ZoneMap {
  readonly #zones = new Map<string, PlannedZone>()
  readonly #zoneOfNode = new Map<string, PlannedZone>()
  readonly #members = new Map<string, ReadonlySet<string>>()

  /** @param zones the zones of a validated plan */
  constructor(zones: readonly PlannedZone[]) {
    for (const zone of zones) {
      this.#zones.set(zone.name, zone)
      this.#members.set(zone.name, new Set(zone.nodes))
      for (const node of zone.nodes) this.#zoneOfNode.set(node, zone)
    }
  }

  zone(name: string): PlannedZone | undefined {
    return this.#zones.get(name)
  }

  getZoneByNode(node: string): PlannedZone | undefined {
    return this.#zoneOfNode.get(node)
  }

  members(name: string): ReadonlySet<string> {
    return this.#members.get(name) ?? new Set()
  }
}

const maps = new WeakMap<object, ZoneMap>()

/** Returns the plan's zone map, cached per plan object. */
export function getZoneMap(plan: { readonly tiers: readonly PlannedZone[] }): ZoneMap {
  const known = maps.get(plan)
  if (known) return known
  const map = new ZoneMap(plan.tiers)
  maps.set(plan, map)
  return map
}

/** Returns the new plan's zones, but never lowers a controller's epoch: a lower epoch means a stale plan. */
export function withNewestEpochs(before: readonly PlannedZone[], now: readonly PlannedZone[]): PlannedZone[] {
  const known = new Map(before.map((zone) => [zone.name, zone]))
  return now.map((zone) => {
    const newer = known.get(zone.name)
    if (!newer || newer.epoch <= zone.epoch) return zone
    return { ...zone, epoch: newer.epoch, pod: newer.pod, node: newer.node }
  })
}
