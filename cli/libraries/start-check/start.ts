// Decides whether a folder's campaigns would start, without starting anything. Every rule comes from the operator, the
// hub or the training pod, so a Blocker is a failure that a run would report later.
import { isPauseReason } from '#crds/federated-round/participants.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import type { Reason } from '#crds/problems/problems.ts'
import { validateVersion } from '#hub/campaigns/tasks.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { findCampaignModel } from '#local/folder/campaign-model.ts'
import { locate } from '#local/folder/finding.ts'
import { assessNodes } from '#operator/federated-round/planner/exclusions.ts'
import { checkRowsNoise } from '#operator/federated-round/privacy-warnings.ts'
import { assessSituation } from '#operator/federated-round/situation.ts'
import type { Observation } from '#operator/federated-round/types.ts'
import { sum } from '#util/sum.ts'
import { checkParticipantData, checkEvaluatorData, type DataOptions } from './data.ts'
import { isBlocker, type Round, type StartFinding, toAdvice, toBlocker, toUnchecked } from './finding.ts'
import { checkModel } from './check-model.ts'
import type { Judgment } from './judge-data.ts'
import { planCampaign } from './model.ts'
import { observeStart } from './observe.ts'
import { getGroupSize } from '#crds/federated-round/quorum.ts'
import { getPool } from '#operator/federated-round/participants/pool.ts'

export interface StartOptions extends DataOptions {
  readonly now: number
  /** Why the data in data/ is not what the nodes will train on, if so. */
  readonly withoutData?: string | undefined
}

const FIELDS: Partial<Record<Reason, string>> = {
  NotEnoughNodes: 'spec.completion.minUpdates',
  TooSlow: 'spec.completion.deadlineSeconds',
  WindowInvalid: 'spec.participants.windows',
  OutsideWindow: 'spec.participants.windows',
  LinkUnknown: 'spec.transfer.linkFraction',
  PrivacyConflict: 'spec.privacy',
}

export async function checkStart(
  folder: CampaignFolder,
  round: Round,
  options: StartOptions,
): Promise<StartFinding[]> {
  const { now, isQuick } = options
  const before = await observeStart(folder, round, now)
  // The operator sends the hub no plan for a campaign that has failed.
  if (assessSituation(before).kind === 'ended') return checkSituation(round, before)
  const model = findCampaignModel(folder, round)
  const { findings = [], compiled } = model ? await checkModel(folder, model, { round, now, isQuick }) : {}
  const observed = await observeStart(folder, round, now, compiled)
  const situation = checkSituation(round, observed)
  const version = validateVersion({ plan: planCampaign(observed) }, { version: 1 })
  if (version)
    situation.push(
      toBlocker({ ...locate(round, 'spec.task.evaluation.version', version.message), ...version }),
    )
  const cause = getCampaignType(round.spec).usesReaders
    ? options.withoutData
    : 'the trainer reads it, and no trainer was run'
  if (situation.some(isBlocker)) return [...findings, ...situation]
  const { manifest, podBytes } = compiled ?? {}
  let judgment: Judgment | undefined
  const onJudged = options.onJudged && ((found: Judgment) => options.onJudged?.((judgment = found)))
  const campaign = { folder, round, observed, manifest, podBytes }
  const data =
    cause === undefined
      ? [
          ...(await checkParticipantData(campaign, { isQuick, onJudged })),
          ...(await checkEvaluatorData(campaign, options)),
        ]
      : [toUnchecked(locate(round, 'spec.dataset', `the data was not checked, because ${cause}`))]
  // A run gets this warning from the operator.
  const noise =
    onJudged && manifest ? checkNoiseLevel(round, observed, manifest.trainableCount, judgment) : []
  return [...findings, ...situation, ...data, ...noise]
}

/** Unlike the operator, this knows the sizes of the nodes whose data was read. */
function checkNoiseLevel(
  round: Round,
  observed: Observation,
  parameters: number,
  judgment?: Judgment,
): StartFinding[] {
  const { spec } = round
  const counts = spec.privacy?.guarantee?.rows?.groupBy ? judgment?.groups : judgment?.samples
  const units = counts?.size ? sum(counts.values()) / counts.size : undefined
  const nodes = Math.min(assessNodes(observed).eligible.length, spec.participants.perRound ?? Infinity)
  const message = checkRowsNoise(spec, parameters, nodes, units)
  return message
    ? [{ ...toAdvice(locate(round, 'spec.privacy', message)), reason: 'NoiseDrownsLearning' }]
    : []
}

export function checkSituation(round: Round, observed: Observation): StartFinding[] {
  const situation = assessSituation(observed)
  if (!('reason' in situation) || situation.reason === 'ModelCompiling') return []
  const { reason } = situation
  const cause = ('cause' in situation ? situation.cause : undefined) ?? situation.message
  const at = (message: string) => ({ ...locate(round, FIELDS[reason] ?? 'spec', message), reason })
  if (isPauseReason(reason)) return [toAdvice(at(`the campaign would wait: ${cause}`))]
  const isBelowGroup = getPool(observed).length < (getGroupSize(round.spec) ?? 0)
  const remedy =
    reason === 'NotEnoughNodes' && !isBelowGroup ? '; lower completion.minUpdates or add nodes' : ''
  return [toBlocker(at(`the campaign would not start: ${cause}${remedy}`))]
}
