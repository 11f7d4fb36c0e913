// Loads and validates a campaign folder before the simulation starts.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { EffectiveSpec } from '#crds/federated-round/effective.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { findMinRowsInSpec } from '#federation/privacy/min-rows.ts'
import { readBounded } from '#util/files/bounded.ts'
import { listDataDirs, readCampaignFolder } from '#local/folder/campaign-folder.ts'
import { type Downloader, downloadModels } from '#local/folder/download-models.ts'
import { FLEET_FILE } from '#local/folder/manifests.ts'
import type { Manifest } from '#local/folder/campaign-folder.ts'
import { validateNotSuspended } from '#local/folder/references.ts'
import { InvalidFolderError, SelectorConflictError } from '#local/folder/errors.ts'
import { type Finding, inField, locate } from '#local/folder/finding.ts'
import { validateCandidates } from './candidates.ts'
import { listVirtualDevices } from './fleet-data.ts'
import { MAX_FLEET_BYTES, readFleet } from './fleet/fleet.ts'
import { buildGroupNodes, validateGroups } from './fleet/groups.ts'
import { loadModelBytes } from './model-bytes.ts'
import type { SimulationInput } from './input.ts'

/** Without `downloader`, every model needs a local file. Throws InvalidFolderError, FleetError or FileError. */
export async function prepareSimulation(folder: string, downloader?: Downloader): Promise<SimulationInput> {
  const file = join(folder, FLEET_FILE)
  const source = existsSync(file) ? await readBounded(file, MAX_FLEET_BYTES) : undefined
  const fleet = readFleet(source && Buffer.from(source).toString())
  const virtual = await listVirtualDevices(folder, fleet)
  const nodes = await buildGroupNodes(folder, fleet, virtual ?? [...listDataDirs(folder).keys()])
  const campaign = await readCampaignFolder(folder, { virtual, nodes }).catch(adviseGroups)
  validateGroups(fleet, campaign)
  const errors = campaign.rounds.flatMap((round) => [
    ...findUnsupportedFeatures(round),
    ...validateCandidates(campaign, round),
  ])
  if (errors.length > 0) throw new InvalidFolderError(errors)
  const models = new Map<Manifest<EdgeModelSpec>, Uint8Array>()
  const sources = downloader ? await downloadModels(campaign, downloader) : campaign
  for (const model of campaign.models) models.set(model, await loadModelBytes(sources, model))
  return { folder, fleet, campaign, models }
}

/** Node manifests, which the usual advice names, do not apply to devices that share a data set. */
function adviseGroups(error: unknown): never {
  if (!(error instanceof SelectorConflictError)) throw error
  const example = 'groups: [{ profile: NAME, devices: 10 }]'
  throw new InvalidFolderError([
    `cannot generate labels that match every nodeSelector in these manifests; in ${FLEET_FILE}, give every device a DeviceProfile: ${example}`,
  ])
}

/** Returns an error for each feature that cannot be simulated, so that no feature is silently ignored. */
function findUnsupportedFeatures(round: Manifest<EffectiveSpec>): Finding[] {
  const { spec } = round
  const type = getCampaignType(spec)
  const toError = (field: string, text: string): Finding => inField(round, field, text)
  const zones = 'Zones cannot be simulated; remove spec.hierarchy or run the campaign on a cluster'
  const version = 'a simulation has only version 1, the model file; remove the field or use `tributary run`'
  const trainer = `a ${type.trainer} trainer cannot be simulated; use \`tributary run --allow-trainer\``
  const minRows = findMinRowsInSpec(spec)
  return [
    ...(minRows === undefined ? [] : [locate(round, 'spec.privacy.guarantee.rows.minRows', minRows)]),
    ...(type.allows.simulation ? [] : [toError('spec.trainer.type', trainer)]),
    ...((spec.task?.evaluation?.version ?? 1) > 1 ? [toError('spec.task.evaluation.version', version)] : []),
    ...(spec.hierarchy.type === 'Zones' ? [toError('spec.hierarchy.type', zones)] : []),
    ...validateNotSuspended(round),
  ]
}
