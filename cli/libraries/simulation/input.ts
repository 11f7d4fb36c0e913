import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { CampaignFolder, Manifest } from '#local/folder/campaign-folder.ts'
import type { Fleet } from './fleet/fleet.ts'

/** A validated campaign folder, ready to simulate. */
export interface SimulationInput {
  readonly folder: string
  readonly fleet: Fleet
  readonly campaign: CampaignFolder
  readonly models: ReadonlyMap<Manifest<EdgeModelSpec>, Uint8Array>
}
