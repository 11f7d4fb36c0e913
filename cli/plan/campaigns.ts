// Plans each campaign of a folder. A campaign whose model is missing or unusable does not hide the others.
import type { ModelSize } from '#crds/estimate/bytes.ts'
import type { EffectiveSpec } from '#crds/federated-round/effective.ts'
import { getZoneDeadline, getZoneSettings } from '#crds/federated-round/hierarchy.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import type { TaskName } from '#federation/campaign-types.ts'
import { getSampling } from '#federation/privacy/settings.ts'
import { FileError } from '#util/files/bounded.ts'
import {
  type FolderManifests,
  type Manifest,
  readFolderManifests,
  readModelSources,
} from '#local/folder/campaign-folder.ts'
import { findCampaignModel } from '#local/folder/campaign-model.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { validateCampaignRefs } from '#local/folder/references.ts'
import { listProfiles } from '#local/folder/roles.ts'
import { checkMaskingRange } from '#operator/federated-round/masking-range.ts'
import { checkNoise, estimateNoise, type NoiseEstimate } from '#operator/federated-round/privacy-warnings.ts'
import { loadSourceBytes } from '#simulation/model-bytes.ts'
import { compileLocally, planCampaign as planForHub } from '#start-check/model.ts'
import { observeStart } from '#start-check/observe.ts'
import { ModelError } from '#training/errors.ts'
import { listPrivacyConflicts } from '../check/privacy.ts'
import { planProfile, type ProfilePlan } from './estimates.ts'
import { getTraining } from '#crds/federated-round/training.ts'

export interface CampaignPlan {
  readonly namespace: string
  readonly name: string
  readonly task: TaskName
  /** The time that a node has. With zones, it is the zone's deadline. */
  readonly deadlineSeconds: number
  readonly linkFraction?: number
  /** Absent for a Statistics task, and if there is an error. */
  readonly model?: ModelSize
  /** Only with privacy.guarantee. */
  readonly noise?: NoiseEstimate
  /** Only with a Rows guarantee. They are the same on every node. */
  readonly stepsPerRound?: number
  /** Only the profiles that have the campaign's data set. */
  readonly profiles: readonly ProfilePlan[]
  /** The profiles whose nodes only evaluate. */
  readonly evaluators?: readonly string[]
  /** About the model's file, such as that a local file stands in for its source. */
  readonly warnings?: readonly string[]
  readonly error?: string
}

type Folder = FolderManifests & { readonly path: string }

/** Throws InvalidFolderError or FileError. */
export async function planCampaigns(path: string): Promise<CampaignPlan[]> {
  const folder = { ...(await readFolderManifests(path)), path }
  const { found, duplicates } = folder
  const errors = [...duplicates, ...validateCampaignRefs(path, found)]
  if (found.rounds.length === 0)
    errors.push({ file: path, message: 'no FederatedRound found, so there is nothing to plan' })
  if (errors.length > 0) throw new InvalidFolderError(errors)
  const plans: CampaignPlan[] = []
  // One at a time, because a compilation holds its model in memory several times.
  for (const campaign of found.rounds) plans.push(await planCampaign(folder, campaign))
  return plans
}

async function planCampaign(folder: Folder, campaign: Manifest<EffectiveSpec>): Promise<CampaignPlan> {
  const { metadata, spec } = campaign
  const { namespace = 'default', name } = metadata
  const { linkFraction } = spec.transfer
  const deadlineSeconds = getNodeDeadline(spec)
  const plan = {
    namespace,
    name,
    task: getCampaignType(spec).task,
    deadlineSeconds,
    ...(linkFraction && { linkFraction }),
    ...(spec.evaluators && { evaluators: spec.evaluators.profiles }),
  }
  const conflicts = listPrivacyConflicts(campaign, folder.found)
  if (conflicts.length > 0) return { ...plan, profiles: [], error: conflicts.join('; ') }
  try {
    const measured = await findModelSize(folder, campaign)
    if (!measured) return { ...plan, profiles: [] }
    const { model } = measured
    const profiles = listProfiles(campaign, folder.found.profiles)
      .filter((each) => each.spec.datasets.some((dataset) => dataset.name === spec.dataset))
      .map((each) => planProfile(each.metadata.name, each.spec.link, { spec, model, deadlineSeconds }))
    return { ...plan, model, profiles, ...planNoise(spec, measured) }
  } catch (error) {
    if (!(error instanceof ModelError || error instanceof InvalidFolderError || error instanceof FileError))
      throw error
    return { ...plan, profiles: [], error: error.message }
  }
}

/** The number of nodes is known only if participants.perRound limits it. */
function planNoise(
  spec: EffectiveSpec,
  measured: { model: ModelSize; warnings: readonly string[] },
): Pick<CampaignPlan, 'noise' | 'stepsPerRound' | 'warnings'> {
  const parameters = measured.model.trainableBytes / 4
  const noise = estimateNoise(spec, parameters)
  const drowning = checkNoise(spec, parameters, spec.participants.perRound ?? Infinity)
  const own = [drowning, checkMaskingRange(spec)].flatMap((text) => (text ? `warning: ${text}` : []))
  const warnings = [...measured.warnings, ...own]
  const { rows } = { ...spec.privacy?.guarantee }
  const steps = rows && getSampling({ ...getTraining(spec), ...rows }).stepsPerRound
  return {
    ...(noise && { noise }),
    ...(steps && { stepsPerRound: steps }),
    ...(warnings.length > 0 && { warnings }),
  }
}

function getNodeDeadline({ hierarchy, completion }: EffectiveSpec): number {
  const zones = getZoneSettings(hierarchy)
  return zones ? getZoneDeadline(zones, completion.deadlineSeconds) : completion.deadlineSeconds
}

async function findModelSize(
  { found, others, place, path }: Folder,
  campaign: Manifest<EffectiveSpec>,
): Promise<{ model: ModelSize; warnings: readonly string[] } | undefined> {
  const model = findCampaignModel(found, campaign)
  if (!model) return undefined
  const sources = await readModelSources([model], others, [place, path])
  // The source of a model with a local stand-in is replaced.
  const [local = model] = sources.models
  const bytes = await loadSourceBytes(sources, local)
  // The time does not affect the plan.
  const plan = planForHub(await observeStart({ models: [model] }, campaign, 0))
  return { model: (await compileLocally(bytes, model, plan)).size, warnings: sources.warnings }
}
