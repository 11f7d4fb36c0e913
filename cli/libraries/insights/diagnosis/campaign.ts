// Diagnoses a FederatedRound. A finished campaign's status is frozen, so its findings lose urgency with time.
import { findCondition } from '#crds/common/find-condition.ts'
import type { Condition } from '#crds/common/kubernetes.ts'
import { warning } from '#crds/problems/advice.ts'
import {
  IDLE_REASONS,
  isCausedByNodes,
  isExclusionReason,
  isShortageReason,
} from '#crds/problems/campaign/causes.ts'
import { listDoubts } from '#crds/problems/campaign/doubts.ts'
import { DESCRIBE_CAMPAIGN } from '#crds/problems/commands.ts'
import { withoutPod } from '#crds/problems/nodes/reasons.ts'
import type { Severity } from '../finding.ts'
import type { Campaign } from '../snapshot.ts'
import { type Case, findOuterCause, findProfileCause, refineAdvice } from './campaign-causes.ts'
import { isSelected, listParticipantProblems, rateParticipantProblems } from './campaign-nodes.ts'
import { checkDisconnected, checkProgress } from './campaign-progress.ts'
import { type ConditionProblem, listProblems } from '#crds/problems/conditions.ts'
import { type Context, createScope } from './context.ts'
import type { NodeProblem } from './node-groups.ts'
import { type Problem, type Symptom, toFinding, toSymptom } from './symptom.ts'

const DAY_MS = 86_400_000

/** The conditions that say why a campaign does not run. All others are warnings about its results. */
const STATE_TYPES = [
  'Ready',
  'Reconciling',
  'Stalled',
  'Progressing',
  'Failed',
  'ModelReady',
  'ParticipantsAvailable',
  'ControllersAvailable',
  'BudgetAvailable',
]

const describeRestart = ({ isLocal }: Context): string =>
  isLocal
    ? 'Then run the folder again.'
    : 'A failed campaign does not restart: delete the FederatedRound and apply it again.'

/** The operator retries a rejected record every minute. */
const RECORD_DUE_MS = 120_000
const RECORD_NOT_WRITTEN = warning(
  'The campaign has ended, but its CampaignRecord is not final. Deleting the campaign would lose rounds.',
  'Read its event RecordNotWritten, and check that the hub is up (docs/kinds/campaignrecord.md#when-a-record-is-missing).',
  DESCRIBE_CAMPAIGN,
)

export function findOutcome(campaign: Campaign): Condition | undefined {
  return campaign.status?.conditions?.find(
    ({ type, status }) => status === 'True' && (type === 'Complete' || type === 'Failed'),
  )
}

/** @param successor the newest campaign that does the same job */
export function diagnoseCampaign(campaign: Campaign, context: Context, successor?: Campaign): Symptom[] {
  const { modelRef, dataset, participants } = campaign.spec
  const values = { model: modelRef?.name, dataset, profile: participants.profiles[0] }
  const subject = {
    campaign,
    context,
    scope: createScope('FederatedRound', campaign.metadata, context, values),
  }
  const outcome = findOutcome(campaign)
  const doubts = listDoubts(campaign.status)
  if (!outcome)
    return [...diagnoseUnfinished(subject), ...doubts.map((problem) => toSymptom(subject.scope, problem))]
  const endedMs = Date.parse(outcome.lastTransitionTime)
  const isSuperseded =
    successor !== campaign && Date.parse(successor?.metadata.creationTimestamp ?? '') >= endedMs
  const isOld = context.now - endedMs > DAY_MS
  const warnings = listConditionProblems(campaign).filter(({ type }) => !STATE_TYPES.includes(type))
  const isCurrent = outcome.type === 'Complete' && !isSuperseded && !isOld
  const symptoms = [
    // Downgrade outdated warnings to Info, except EditIgnored: even an old campaign may have been edited recently.
    ...[...warnings, ...doubts].map((each) =>
      isCurrent || each.reason === 'EditIgnored' ? each : withSeverity(each, 'Info'),
    ),
    ...checkRecord(campaign, context.now - endedMs),
  ].map((problem) => toSymptom(subject.scope, problem))
  if (outcome.type === 'Complete') return [...symptoms, ...diagnoseLeftOut(subject, isCurrent)]
  return [
    ...diagnoseFailure(subject, outcome, { isOld, successor: isSuperseded ? successor : undefined }),
    ...symptoms,
  ]
}

/** Once a campaign is complete, nothing else would report a node that failed in the last round. */
function diagnoseLeftOut({ campaign, scope, context }: Case, isCurrent: boolean): Symptom[] {
  return listParticipantProblems(campaign)
    .filter(({ advice }) => advice.severity !== 'Info')
    .map((problem) => (isCurrent || context.isLocal ? problem : withSeverity(problem, 'Info')))
    .map((problem) => toSymptom(scope, { ...problem, advice: withoutPod(problem.advice) }))
}

/** Only for a day, because campaigns that an older operator finished have no record until the upgrade. */
function checkRecord({ status }: Campaign, sinceEndMs: number): Problem[] {
  const isMissing = status?.record === undefined && sinceEndMs > RECORD_DUE_MS && sinceEndMs <= DAY_MS
  return isMissing ? [{ reason: 'RecordNotWritten', advice: RECORD_NOT_WRITTEN }] : []
}

function listConditionProblems({ status }: Campaign): ConditionProblem[] {
  return listProblems(status?.conditions, 'FederatedRound', DESCRIBE_CAMPAIGN)
}

function withSeverity<P extends Problem>(problem: P, severity: Severity): P {
  return { ...problem, advice: { ...problem.advice, severity } }
}

function diagnoseFailure(
  subject: Case,
  outcome: Condition,
  { isOld, successor }: { isOld: boolean; successor: Campaign | undefined },
): Symptom[] {
  const { campaign, scope, context } = subject
  const restart = describeRestart(context)
  const [failure] = listProblems([outcome], 'FederatedRound', DESCRIBE_CAMPAIGN)
  if (!failure) return []
  const nodeProblems = isCausedByNodes(failure) ? listParticipantProblems(campaign) : []
  const [likely] = nodeProblems.map((problem) =>
    withSeverity({ ...problem, advice: withoutPod(problem.advice) }, 'Critical'),
  )
  const isCurrent = !isOld && !successor
  const nodes = nodeProblems.flatMap((problem) => problem.nodes)
  const ofProfile = likely && findProfileCause(likely, subject)
  const root = isCurrent && (findOuterCause(failure, subject) ?? (ofProfile && { ...ofProfile, nodes }))
  if (root) {
    const { effect } = toSymptom(scope, failure)
    return [{ effect: { ...effect, next: restart }, root: { ...root, since: root.since ?? failure.since } }]
  }
  const own = toFinding(scope, { ...refineAdvice(failure, subject), ...likely, nodes })
  const cause = `The campaign has failed. ${own.cause}`
  if (!successor) {
    const severity = isOld ? 'Warning' : 'Critical'
    return [toSymptom(scope, failure, { ...own, severity, cause, next: `${own.next} ${restart}` })]
  }
  const { metadata, status } = successor
  const next = status?.round
    ? `No action is needed: campaign ${metadata.name} has started since. You may delete this one.`
    : `${own.next} Campaign ${metadata.name} was created since, but has not started.`
  return [toSymptom(scope, failure, { ...own, severity: 'Info', cause, next, command: undefined })]
}

function diagnoseUnfinished(subject: Case): Symptom[] {
  const { campaign, scope, context } = subject
  const all = listConditionProblems(campaign)
  const idle = all.find(({ reason }) => IDLE_REASONS.includes(reason))
  if (idle) return [toSymptom(scope, idle)]
  const ofRound = [checkProgress, checkDisconnected].flatMap((check) => check(campaign, context.now) ?? [])
  const problems = [...ofRound, ...selectProblems(campaign, all)]
  // Without the hub, the nodes' reports are stale, but Kubernetes still knows which nodes are offline.
  const isStale = problems.some(({ reason }) => reason === 'HubUnreachable')
  const isRejected = problems.some(({ reason }) => reason === 'PodsRejected')
  const nodeProblems = rateParticipantProblems(campaign, context.now)
    .filter((problem) => !isStale || !isSelected(problem))
    .filter(({ reason }) => !isRejected || reason !== 'PodPending')
  const shortage = problems.find(({ reason }) => isShortageReason(reason))
  const { excluded = [], others = [] } = Object.groupBy(nodeProblems, ({ reason }) =>
    shortage && isExclusionReason(reason) ? 'excluded' : 'others',
  )
  const [likely] = others
  const explained = likely && problems.find(isCausedByNodes)
  const symptoms = problems
    .filter((problem) => problem !== explained)
    .map((problem) =>
      problem === shortage ? { ...problem, nodes: excluded.flatMap(({ nodes }) => nodes) } : problem,
    )
    .map((problem) => toSymptom(scope, refineAdvice(problem, subject), findOuterCause(problem, subject)))
  const nodeSymptoms = others.map((problem) =>
    toNodeSymptom(problem, problem === likely ? explained : undefined, subject),
  )
  return [...symptoms, ...nodeSymptoms]
}

/** Drops reasons that only point to another condition. A missing prerequisite does not stop the open round. */
function selectProblems(campaign: Campaign, all: ConditionProblem[]): Problem[] {
  const isPrerequisite = ({ type }: ConditionProblem): boolean =>
    ['ModelReady', 'ParticipantsAvailable', 'BudgetAvailable'].includes(type)
  const isRunning = findCondition(campaign, 'Progressing')?.reason === 'RoundRunning'
  return all
    .filter(({ reason }) => !reason.startsWith('WaitingFor') || !all.some(isPrerequisite))
    .map((problem) => (isRunning && isPrerequisite(problem) ? withSeverity(problem, 'Warning') : problem))
}

/** @param explained the campaign's problem that these nodes cause */
function toNodeSymptom(nodes: NodeProblem, explained: Problem | undefined, subject: Case): Symptom {
  const { scope } = subject
  if (!explained) return toSymptom(scope, nodes, findProfileCause(nodes, subject))
  const severity = nodes.advice.severity === 'Critical' ? 'Critical' : explained.advice.severity
  const rated = { ...withSeverity(nodes, severity), since: explained.since }
  const advice = { ...rated.advice, cause: `${explained.advice.cause} ${nodes.advice.cause}` }
  const root = findProfileCause(rated, subject) ?? toFinding(scope, { ...explained, ...rated, advice })
  return toSymptom(scope, explained, root)
}
