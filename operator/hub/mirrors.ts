// Names the edge controller from which an agent may fetch a model: that of its zone, while a campaign trains the model
// there or the new version is on its way. So a model crosses the zone's link once.
import type { Parent } from '#federation/wire/generated/tributary.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { hasControllers } from '#federation/coordinator/plan/plans.ts'
import type { PlannedZone } from '#federation/coordinator/plan/zones.ts'

export class Mirrors {
  readonly #campaigns: () => readonly Campaign[]
  /** The controllers that are there, by campaign and zone. */
  readonly #told = new Map<string, ReadonlyMap<PlannedZone, string>>()

  constructor(campaigns: () => readonly Campaign[]) {
    this.#campaigns = campaigns
  }

  /** The edge controller of the node's zone, if it is there. */
  of(modelUid: string, node: string): Parent | undefined {
    for (const { plan, presence } of this.#campaigns()) {
      const zone = presence.zoneOf(node)
      if (!zone || plan.modelUid !== modelUid || !hasControllers(plan)) continue
      const found = presence.controllers.introductionOf(zone)
      if (found) return found
    }
    return undefined
  }

  /** Nodes of whose zone a controller came or went since this was asked last: campaigns change often, controllers seldom. */
  changedFor({ uid, plan, presence }: Campaign): string[] {
    const isThere = this.#campaigns().some((campaign) => campaign.uid === uid)
    const zones = isThere && hasControllers(plan) ? plan.tiers : []
    const now = new Map<PlannedZone, string>()
    for (const zone of zones) {
      const controller = presence.controllers.introductionOf(zone)
      if (controller) now.set(zone, JSON.stringify(controller))
    }
    const before = this.#told.get(uid) ?? new Map<PlannedZone, string>()
    if (now.size > 0) this.#told.set(uid, now)
    else this.#told.delete(uid)
    return [...differences(before, now), ...differences(now, before)].flatMap(({ nodes }) => nodes)
  }
}

function differences<Zone>(some: ReadonlyMap<Zone, string>, others: ReadonlyMap<Zone, string>): Zone[] {
  return [...some].flatMap(([zone, controller]) => (others.get(zone) === controller ? [] : [zone]))
}
