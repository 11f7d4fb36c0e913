// Uses the operator's selection logic to find a campaign's eligible devices, data paths and bandwidth limits.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { getRowsSettings } from '#data-readers/row-protection.ts'
import type { CampaignFolder, Manifest } from '#local/folder/campaign-folder.ts'
import { getCampaignDataConfig } from '#local/folder/dataset.ts'
import { type Finding, locate } from '#local/folder/finding.ts'
import { type CampaignRole, listProfiles, listRoles, toEvaluatorRole } from '#local/folder/roles.ts'
import { isTestDevice } from '#local/folder/test-set.ts'
import {
  findAugmentationMismatch,
  findDataMismatch,
} from '#operator/federated-round/participants/data-mismatch.ts'
import { findCandidates, type Candidate } from '#operator/federated-round/participants/participants.ts'
import { toCampaign, toDataProfile, toNodeView } from '#operator/runtime/views.ts'
import { validateDataset } from './fleet/tables.ts'

/** Rejects a campaign whose data set settings are invalid on every device, for example without a label column. */
export function validateCandidates(
  folder: Pick<CampaignFolder, 'profiles' | 'models' | 'nodes'>,
  round: Manifest<FederatedRoundSpec>,
): Finding[] {
  const mismatches = findMismatches(folder, round)
  if (mismatches.length > 0) return mismatches
  if (!getCampaignType(round.spec).usesReaders) return []
  return listRoles(round).flatMap((role) => validateSettings(folder, role))
}

function validateSettings(folder: Parameters<typeof getCandidates>[0], round: CampaignRole): Finding[] {
  let problem: string | undefined
  for (const { dataset } of getCandidates(folder, round).values()) {
    problem = validateDataset(dataset)
    if (problem === undefined) return []
  }
  const subject = `data set ${JSON.stringify(round.spec.dataset)}`
  return problem === undefined ? [] : [locate(round, round.fields.dataset, `${subject}: ${problem}`)]
}

/** Finds a data set or an augmentation that does not fit the model's kind of input. */
export function findMismatches(
  folder: Pick<CampaignFolder, 'profiles' | 'models'>,
  round: Manifest<FederatedRoundSpec>,
): Finding[] {
  // A container trainer reads the data in its own way.
  if (!getCampaignType(round.spec).usesReaders) return []
  return listRoles(round).flatMap((role) => findRoleMismatches(folder, role))
}

function findRoleMismatches(folder: Parameters<typeof findMismatches>[0], round: CampaignRole): Finding[] {
  const { spec, fields } = round
  const config = getCampaignDataConfig(folder, round)
  const ofProfiles = listProfiles(round, folder.profiles).map((profile) => {
    const { datasets } = toDataProfile(profile).spec
    const dataset = datasets.find(({ name }) => name === spec.dataset)
    const problem = dataset && findDataMismatch(dataset, config, datasets)
    return problem && `DeviceProfile ${JSON.stringify(profile.metadata.name)}: ${problem}`
  })
  const augmentation = findAugmentationMismatch(config)
  return [
    ...(augmentation ? [locate(round, 'spec.training.augmentation', augmentation)] : []),
    ...ofProfiles.flatMap((problem) => (problem ? [locate(round, fields.dataset, problem)] : [])),
  ]
}

export function getCandidates(
  folder: Pick<CampaignFolder, 'profiles' | 'models' | 'nodes'>,
  round: Manifest<FederatedRoundSpec>,
): ReadonlyMap<string, Candidate> {
  const profiles = folder.profiles.filter(({ metadata }) => metadata.namespace === round.metadata.namespace)
  const rows = round.spec.privacy?.guarantee?.rows
  const found = findCandidates(
    toCampaign(round),
    profiles.map((profile) => toDataProfile(profile)),
    folder.nodes.map(toNodeView),
    // A pod takes these settings from its guarantee.
    {
      ...getCampaignDataConfig(folder, round),
      ...getRowsSettings(rows),
    },
  )
  return new Map(found.map((candidate) => [candidate.node.name, candidate]))
}

export function getEvaluators(
  ...[folder, round]: Parameters<typeof getCandidates>
): ReadonlyMap<string, Candidate> {
  const role = toEvaluatorRole(round)
  return role ? getCandidates(folder, role) : new Map()
}

/** If the test set is one of the campaign's evaluators, returns the settings that read it. Its columns may differ. */
export function findTestEvaluator(
  ...campaign: Parameters<typeof getCandidates>
): Candidate['dataset'] | undefined {
  return [...getEvaluators(...campaign).values()].find(({ node }) => isTestDevice(node))?.dataset
}
