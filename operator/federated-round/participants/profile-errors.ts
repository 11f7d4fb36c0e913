// Checks that a campaign's DeviceProfiles exist and declare the data sets and link bandwidth that it needs.
import { getEvaluatorSpec, getCampaignType } from '#crds/federated-round/spec-access.ts'
import { campaignProblem, type Problem } from '#crds/problems/problems.ts'
import type { DataProfile } from '#operator/runtime/types.ts'
import { formatList } from '#util/text/shorten.ts'
import { findDatasetConflict } from '../privacy-conflicts.ts'
import type { Observation } from '../types.ts'
import { findDataMismatch } from './data-mismatch.ts'
import { getCampaignDataConfig, isLinkUnknown } from './participants.ts'
import { findChartDenial, findDatasetDenial } from './trainer-access.ts'

type ProfileError = Problem | undefined

export function findProfileError(observed: Observation): ProfileError {
  return checkProfiles(observed) ?? checkEvaluatorProfiles(observed)
}

/** Each profile must be usable, or the evaluators would lack its nodes unnoticed. */
function checkEvaluatorProfiles(observed: Observation): ProfileError {
  const shared = getEvaluatorSpec(observed.campaign.spec)
  if (!shared) return undefined
  for (const profile of observed.evaluatorProfiles ?? []) {
    const campaign = { ...observed.campaign, spec: { ...shared, participants: { profiles: [profile.name] } } }
    const error = checkProfiles({ ...observed, campaign, profiles: [profile] })
    if (error) return { ...error, message: `spec.evaluators: ${error.message}` }
  }
  return undefined
}

function checkProfiles(observed: Observation): ProfileError {
  const { campaign, profiles, missingProfiles } = observed
  const { dataset, participants } = campaign.spec
  if (missingProfiles.length > 0)
    return campaignProblem('ProfileNotFound', missingProfiles, campaign.namespace)
  if (!profiles.some(({ spec }) => spec.datasets.some((entry) => entry.name === dataset)))
    return campaignProblem('DatasetNotFound', dataset, participants.profiles)
  const accessError = getCampaignType(campaign.spec).usesReaders
    ? (findPrivacyError(observed) ?? findReaderError(observed))
    : findTrainerError(observed)
  if (accessError) return accessError
  const unknown = profiles.filter((profile) => isLinkUnknown(campaign, profile)).map(({ name }) => name)
  return unknown.length === 0 ? undefined : campaignProblem('LinkUnknown', unknown)
}

/** A container trainer reads the data in its own way, so it needs only permission. */
function findTrainerError(observed: Observation): ProfileError {
  const message = findChartDenial(observed) ?? findDatasetDenial(observed)
  return message === undefined ? undefined : { reason: 'TrainerNotAllowed', message }
}

const MAX_PROFILES = 20

function findPrivacyError({ campaign, profiles }: Observation): ProfileError {
  const found = profiles.flatMap(({ name, spec }) => {
    const dataset = spec.datasets.find((entry) => entry.name === campaign.spec.dataset)
    const conflict = dataset && findDatasetConflict(campaign.spec, dataset)
    return conflict === undefined ? [] : { name, conflict }
  })
  const [first, ...others] = found
  if (!first) return undefined
  const more =
    others.length > 0
      ? `. These have a conflict too: ${formatList(
          others.map(({ name }) => name),
          MAX_PROFILES,
        )}`
      : ''
  return { reason: 'PrivacyConflict', message: `DeviceProfile ${first.name}: ${first.conflict}${more}` }
}

function findReaderError({ campaign, model, profiles }: Observation): ProfileError {
  const { dataset, participants } = campaign.spec
  const source = model?.data?.later?.dataset
  if (source !== undefined && !hasLabels(profiles, dataset, source))
    return campaignProblem('DatasetNotFound', dataset, participants.profiles, source)
  const mismatch = findMismatchedProfile({ campaign, model, profiles })
  return mismatch === undefined ? undefined : { reason: 'DataMismatch', message: mismatch }
}

function findMismatchedProfile({
  campaign,
  model,
  profiles,
}: Pick<Observation, 'campaign' | 'model' | 'profiles'>): string | undefined {
  if (campaign.spec.modelRef && !model) return undefined
  const config = getCampaignDataConfig(campaign, model?.data)
  for (const { name, spec } of profiles) {
    const dataset = spec.datasets.find((entry) => entry.name === campaign.spec.dataset)
    const problem = dataset && findDataMismatch(dataset, config, spec.datasets)
    if (problem !== undefined) return `DeviceProfile ${name}: ${problem}`
  }
  return undefined
}

/** Whether one profile has both the data set and its labels. */
export function hasLabels(
  profiles: readonly Pick<DataProfile, 'spec'>[],
  dataset: string,
  source: string,
): boolean {
  return profiles.some(({ spec }) =>
    [dataset, source].every((wanted) => spec.datasets.some(({ name }) => name === wanted)),
  )
}
