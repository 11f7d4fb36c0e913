// Follows a campaign's problem to its root: the hub, the model, a profile or the nodes.
import { findCondition } from '#crds/common/find-condition.ts'
import { type Advice, critical } from '#crds/problems/advice.ts'
import { hasQuorum, TOO_FEW_UPDATES } from '#crds/problems/campaign/causes.ts'
import { LIST_NODES } from '#crds/problems/commands.ts'
import type { Finding } from '../finding.ts'
import type { Campaign, Profile } from '../snapshot.ts'
import { type Context, escalate, findRoot, toNeighborKey } from './context.ts'
import { MODEL_BLOCKERS } from './model.ts'
import type { NodeProblem } from './node-groups.ts'
import { type Problem, type Scope, toFinding } from './symptom.ts'
import { getGroupSize } from '#crds/federated-round/quorum.ts'

export interface Case {
  campaign: Campaign
  scope: Scope
  context: Context
}

const MODEL_REASONS = ['ModelNotReady', 'ModelRefused', 'WaitingForModel']

const SELECTOR_TOO_NARROW = critical(
  "The campaign's spec.participants.nodeSelector excludes every node of its profiles.",
  'Label the nodes, or correct the selector.',
  LIST_NODES,
)

const NOT_MERGEABLE = critical(
  'The aggregation strategy cannot merge this number of updates.',
  'Change spec.participants.perRound and spec.completion.minUpdates to what the message asks for.',
)

const GROUP_TOO_LARGE = critical(
  'Too few nodes can train for one group of secure aggregation.',
  'Add nodes, or recreate the campaign with a lower spec.privacy.secureAggregation.minMembers (at least 3) and minUpdates.',
  LIST_NODES,
)

const TOO_FEW_FOR_MASKS = critical(
  'Too few nodes can train for one group that masks its histograms.',
  'Add nodes, or recreate the campaign with a lower spec.trainer.trees.minMembers (at least 3) and minUpdates. Two nodes need spec.trainer.trees.histograms Plain, which shows their histograms to the hub.',
  LIST_NODES,
)

/** Returns a cause in another object, if that object has the problem now. */
export function findOuterCause(problem: Problem, { campaign, scope, context }: Case): Finding | undefined {
  const { reason, advice } = problem
  if (reason === 'CampaignStuck') return context.system.operatorDown ?? context.system.hubDown
  const model = campaign.spec.modelRef?.name
  const waitedForModel =
    reason === 'StartDeadlineExceeded' && findCondition(campaign, 'ModelReady')?.status === 'False'
  const root =
    model !== undefined && (MODEL_REASONS.includes(reason) || waitedForModel)
      ? findRoot(context, toNeighborKey(scope, 'EdgeModel', model), MODEL_BLOCKERS)
      : findEmptyProfile(problem, { campaign, scope, context })
  return context.system.findHubCause(problem, scope) ?? (root && escalate(root, advice.severity))
}

function findEmptyProfile(problem: Problem, { campaign, scope, context }: Case): Finding | undefined {
  const { matchingNodes = Infinity, requiredUpdates = 0 } = problem.details ?? {}
  const { participants, evaluators } = campaign.spec
  const lacksScores = problem.reason === 'EvaluatorsMissing'
  if (!lacksScores && matchingNodes >= requiredUpdates) return undefined
  return (lacksScores ? (evaluators?.profiles ?? []) : participants.profiles)
    .map((name) => findRoot(context, toNeighborKey(scope, 'DeviceProfile', name), ['NoNodesMatched']))
    .find((root) => root !== undefined)
}

/** Replaces the advice where one reason covers different causes. */
export function refineAdvice(problem: Problem, subject: Case): Problem {
  const { reason, advice } = problem
  const { matchingNodes } = problem.details ?? {}
  const replace = (better: Advice): Problem => ({
    ...problem,
    advice: { ...better, severity: advice.severity },
  })
  if (TOO_FEW_UPDATES.includes(reason) && hasQuorum(problem)) return replace(NOT_MERGEABLE)
  if (reason === 'NotEnoughNodes' && isBelowGroup(matchingNodes ?? 0, subject.campaign))
    return replace(subject.campaign.spec.privacy ? GROUP_TOO_LARGE : TOO_FEW_FOR_MASKS)
  if (matchingNodes !== 0 || !subject.campaign.spec.participants.nodeSelector) return problem
  return listProfiles(subject).some(({ status }) => status?.matchedNodes)
    ? replace(SELECTOR_TOO_NARROW)
    : problem
}

/** Lowering minUpdates does not help then, because it cannot go below minMembers. */
function isBelowGroup(matching: number, { spec }: Campaign): boolean {
  return matching > 0 && matching < (getGroupSize(spec) ?? 0)
}

/** Offline nodes and unreadable data hit every campaign of a profile, so they are reported once, for the profile. */
export function findProfileCause(problem: NodeProblem, subject: Case): Finding | undefined {
  const { campaign, scope, context } = subject
  const { reason, advice, nodes } = problem
  const [profile, ...others] = listProfiles(subject)
  // The status does not tell which profile a node follows, and evaluators have their own.
  if (!profile || others.length > 0 || campaign.spec.evaluators) return undefined
  const { name } = profile.metadata
  const { details = {} } = campaign.status?.participants?.find((each) => each.reason === reason) ?? {}
  if (reason === 'NodeUnreachable' || (reason === 'NodeNotReady' && details.isOffline)) {
    const root = findRoot(context, toNeighborKey(scope, 'DeviceProfile', name), ['NodesNotReady'])
    return root && { ...escalate(root, advice.severity), nodes }
  }
  // The advice below is to check the paths in the DeviceProfile. Sites do not use those paths.
  if (reason !== 'DatasetUnreadable' || details.isSite) return undefined
  const { dataset } = campaign.spec
  const path = formatPaths(profile, campaign, context)
  const object = { ...scope.object, kind: 'DeviceProfile', name } as const
  const cause = 'Nodes cannot read data set {dataset}.'
  const finding = toFinding({ ...scope, object }, { ...problem, advice: { ...advice, cause } })
  const next = `On these nodes, check that ${path ?? ''} exists, is readable and has valid rows, or correct the profile's spec.datasets.`
  return { ...finding, id: `${finding.id}/${dataset}`, ...(path !== undefined && { next }) }
}

/** Delayed labels may be in another file. */
function formatPaths(
  { spec }: Profile,
  { metadata, spec: { dataset, modelRef } }: Campaign,
  { models }: Context,
): string | undefined {
  const model = models.find(
    (each) => each.metadata.namespace === metadata.namespace && each.metadata.name === modelRef?.name,
  )
  const names = [dataset, model?.spec.outputs?.[0]?.later?.dataset]
  const paths = spec.datasets.flatMap(({ name, hostPath }) => (names.includes(name) ? (hostPath ?? []) : []))
  return paths.length > 1 ? `each of ${paths.join(' and ')}` : paths[0]
}

/** The campaign's profiles that have its data set. */
function listProfiles({ campaign: { spec }, scope, context }: Case): Profile[] {
  return spec.participants.profiles
    .flatMap((name) => context.profiles.get(toNeighborKey(scope, 'DeviceProfile', name)) ?? [])
    .filter((profile) => profile.spec.datasets.some(({ name }) => name === spec.dataset))
}
