// Loads and validates a campaign folder for simulation, before anything starts.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { EdgeModelSpec } from '#crds/edge-model.ts'
import type { FederatedRoundSpec } from '#crds/federated-round.ts'
import { readBounded } from '#federation/files.ts'
import { FLEET_FILE, readCampaignFolder } from '#local/folder/campaign-folder.ts'
import type { Manifest } from '#local/folder/campaign-folder.ts'
import { suspensionFaults } from '#local/folder/references.ts'
import { FolderRefused } from '#local/folder/refused.ts'
import { sharingDevices } from './fleet-data.ts'
import { MOST_FLEET_BYTES, readFleet } from './fleet.ts'
import { modelBytes } from './model-bytes.ts'
import type { Prepared } from './prepared.ts'

/** Throws InvalidFolderError, FleetError or FileError. */
export async function prepare(folder: string): Promise<Prepared> {
  const file = join(folder, FLEET_FILE)
  const source = existsSync(file) ? await readBounded(file, MOST_FLEET_BYTES) : undefined
  const fleet = readFleet(source && Buffer.from(source).toString())
  const campaign = await readCampaignFolder(folder, { virtual: await sharingDevices(folder, fleet) })
  const faults = campaign.rounds.flatMap(notSimulated)
  if (faults.length > 0) throw new FolderRefused(faults)
  const models = new Map<Manifest<EdgeModelSpec>, Uint8Array>()
  for (const model of campaign.models) models.set(model, await modelBytes(campaign, model))
  return { folder, fleet, campaign, models }
}

/** Reports features that cannot be simulated as errors instead of silently ignoring them. */
function notSimulated(round: Manifest<FederatedRoundSpec>): string[] {
  const { metadata, spec } = round
  const fault = (field: string, text: string): string =>
    `FederatedRound ${JSON.stringify(metadata.name)}: ${field}: ${text}`
  const zones = 'Zones cannot be simulated; remove spec.hierarchy or run the campaign on a cluster'
  return [
    ...(spec.hierarchy.type === 'Zones' ? [fault('spec.hierarchy.type', zones)] : []),
    ...suspensionFaults(round),
  ]
}
