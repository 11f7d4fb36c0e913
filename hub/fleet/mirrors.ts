// Finds the edge controller from which an agent can download a model. A zone's controller serves the model during a
// campaign and the rollout that follows. The model then crosses the zone's uplink only once.
import type { Parent } from '#federation/wire/generated/tributary.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { hasControllers } from '#federation/coordinator/plan/plan.ts'
import type { PlannedZone } from '#federation/coordinator/plan/zones.ts'

export class Mirrors {
  readonly #campaigns: () => readonly Campaign[]
  /** The controllers seen by the last `takeChangedNodes` call, by campaign and zone. */
  readonly #lastSeen = new Map<string, ReadonlyMap<PlannedZone, string>>()

  constructor(campaigns: () => readonly Campaign[]) {
    this.#campaigns = campaigns
  }

  find(modelUid: string, node: string): Parent | undefined {
    for (const { plan, presence } of this.#campaigns()) {
      const zone = presence.getZone(node)
      if (!zone || plan.modelUid !== modelUid || !hasControllers(plan)) continue
      const found = presence.controllers.getEndpoint(zone)
      if (found) return found
    }
    return undefined
  }

  /** Returns the nodes whose edge controller changed since the last call. Usually there are none. */
  takeChangedNodes({ uid, plan, presence }: Campaign): string[] {
    const exists = this.#campaigns().some((campaign) => campaign.uid === uid)
    const zones = exists && hasControllers(plan) ? plan.tiers : []
    const now = new Map<PlannedZone, string>()
    for (const zone of zones) {
      const controller = presence.controllers.getEndpoint(zone)
      if (controller) now.set(zone, JSON.stringify(controller))
    }
    const before = this.#lastSeen.get(uid) ?? new Map<PlannedZone, string>()
    if (now.size > 0) this.#lastSeen.set(uid, now)
    else this.#lastSeen.delete(uid)
    return [...findChangedZones(before, now), ...findChangedZones(now, before)].flatMap(({ nodes }) => nodes)
  }
}

function findChangedZones<Zone>(some: ReadonlyMap<Zone, string>, others: ReadonlyMap<Zone, string>): Zone[] {
  return [...some].flatMap(([zone, controller]) => (others.get(zone) === controller ? [] : [zone]))
}
