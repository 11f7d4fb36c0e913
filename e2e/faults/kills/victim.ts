/* Describes the process to kill: its volume, and a way to detect that its round has advanced. */
import type { KillableProcess } from '#federation/coordinator/testing/killable-process.ts'
import type { CampaignState } from '#federation/wire/generated/tributary.ts'
import type { Topology } from '../ledger/topology.ts'

export type VictimName = 'hub' | 'controller'

export interface Victim {
  readonly process: KillableProcess & { readonly start: () => Promise<void> }
  readonly volume: string
  /** Volumes to search for accepted updates. A node whose update is on any of them must not retrain. */
  readonly accepts: readonly string[]
  /** Returns a key that changes whenever the victim's nodes make progress in the round. */
  readonly progressKey: (state: CampaignState) => string
}

/** `controller` selects the first zone's edge controller. */
export function selectVictim(name: VictimName, { hub, controllers }: Topology): Victim {
  const accepts = [hub.directory, ...controllers.map(({ folder }) => folder)]
  if (name === 'hub') return { process: hub, volume: hub.directory, accepts, progressKey: hubProgressKey }
  const [controller] = controllers
  if (!controller) throw new Error('cannot kill an edge controller: the topology has none')
  const { edgeController, folder, zone } = controller
  return {
    process: edgeController,
    volume: folder,
    accepts,
    progressKey: (state) => zoneProgressKey(state, zone.name),
  }
}

function hubProgressKey({ current }: CampaignState): string {
  const { round = 0, phase, received, evaluations } = current ?? {}
  return JSON.stringify([round, phase, received, evaluations])
}

/** Ignores deliveries from other zones, unless they advance the round's phase. */
function zoneProgressKey({ current, tiers }: CampaignState, zone: string): string {
  const { round = 0, phase, evaluations } = current ?? {}
  const delivered = tiers.find(({ name }) => name === zone)?.delivered
  return JSON.stringify([round, phase, evaluations, delivered])
}
