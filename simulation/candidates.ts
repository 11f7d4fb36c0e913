// Uses the operator's selection logic to find a campaign's eligible devices, data paths and bandwidth limits.
import type { FederatedRoundSpec, FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { CampaignFolder, Manifest } from '#local/folder/campaign-folder.ts'
import { getCampaignDataConfig } from '#local/folder/dataset.ts'
import { findCandidates, type Candidate } from '#operator/federated-round/participants/participants.ts'
import { toDataProfile, toNodeView, toObserved } from '#operator/runtime/views.ts'
import { validateDataset } from './fleet/tables.ts'

/** Rejects a campaign whose data set settings are invalid on every device, for example without a label column. */
export function validateCandidates(
  folder: Pick<CampaignFolder, 'profiles' | 'models' | 'nodes'>,
  round: Manifest<FederatedRoundSpec>,
): string[] {
  let problem: string | undefined
  for (const { dataset } of getCandidates(folder, round).values()) {
    problem = validateDataset(dataset)
    if (problem === undefined) return []
  }
  const subject = `FederatedRound ${JSON.stringify(round.metadata.name)}: data set ${JSON.stringify(round.spec.dataset)}`
  return problem === undefined ? [] : [`${subject}: ${problem}`]
}

export function getCandidates(
  folder: Pick<CampaignFolder, 'profiles' | 'models' | 'nodes'>,
  round: Manifest<FederatedRoundSpec>,
): ReadonlyMap<string, Candidate> {
  const profiles = folder.profiles.filter(({ metadata }) => metadata.namespace === round.metadata.namespace)
  const found = findCandidates(
    toObserved<FederatedRoundSpec, FederatedRoundStatus>(round),
    profiles.map((profile) => toDataProfile(profile)),
    folder.nodes.map(toNodeView),
    getCampaignDataConfig(folder, round),
  )
  return new Map(found.map((candidate) => [candidate.node.name, candidate]))
}
