// Computes the Reporting condition: whether the hub gets predictions for the data sets with `report` and, if not, why.
import type { DeviceProfileStatus } from '#crds/device-profile/device-profile.ts'
import { type ReportedDataset, listReports } from '#crds/device-profile/twins.ts'
import { profileProblem, type Reason } from '#crds/problems/problems.ts'
import { RELEASE_TOO_OLD } from '#federation/releases.ts'
import { TwinsState } from '#federation/wire/generated/tributary.ts'
import { type ConditionState, hubUnreachable } from '../runtime/conditions.ts'
import { matchesSelector } from '../runtime/selector.ts'
import { isReady } from '../runtime/types.ts'
import type { DeviceProfile, NodeView } from '../runtime/types.ts'
import {
  checkConfig,
  checkModelUse,
  checkPods,
  falseVerdict,
  formatList,
  MAX_LISTED,
} from './collecting-condition.ts'
import { toleratesNode } from './collector-pods.ts'
import { getDaemonSetName } from './daemon-set.ts'
import type { CollectionView, Models } from './observe.ts'

/** What a collector's predictor, or the hub, can report. */
const REPORTED_REASONS = [
  'AgentUnreachable',
  'ModelMismatch',
  'MessagesRefused',
  'TwinsDropped',
] as const satisfies readonly Reason[]

/** @param nodes the nodes that the profile selects */
export function evaluateReporting(
  profile: DeviceProfile,
  nodes: readonly NodeView[],
  collection: CollectionView,
): ConditionState {
  const { hub, models, settings } = collection
  const unusable = checkConfig(profile, nodes, collection)
  if (unusable) return unusable
  const expected = nodes.filter((node) => !isReady(node) || toleratesNode(settings.collector, node))
  const failure = checkReports(profile, expected, models) ?? checkPods(nodes, collection)
  if (failure) return failure
  if (hub?.kind !== 'known') return hubUnreachable(hub?.message ?? '')
  const { twins = TwinsState.create(), problems } = hub.state
  const tooOld = problems.flatMap(({ node, reason, message }) =>
    reason === RELEASE_TOO_OLD ? `${node}: ${message}` : [],
  )
  if (tooOld.length > 0) return falseVerdict(RELEASE_TOO_OLD, formatList(tooOld, '; '))
  return checkProblems(profile, twins) ?? evaluateTwins(profile, twins, { nodes, expected })
}

function checkReports(
  profile: DeviceProfile,
  nodes: readonly NodeView[],
  models: Models,
): ConditionState | undefined {
  for (const report of listReports(profile.spec)) {
    const failure =
      checkModelUse(profile, models, { ...report, user: `data set ${report.dataset}` }) ??
      checkServing(report, nodes, models)
    if (failure) return { ...failure, details: { datasets: [report.dataset] } }
  }
  return undefined
}

function checkServing(
  { dataset, model }: ReportedDataset,
  nodes: readonly NodeView[],
  models: Models,
): ConditionState | undefined {
  const serving = models.get(model)?.serving
  const start = `data set ${dataset}: EdgeModel ${model}`
  if (!serving) return falseVerdict('ModelNotServed', `${start} has no spec.serving`)
  const missed = nodes.filter(({ labels }) => !matchesSelector(serving.nodeSelector, labels))
  if (missed.length === 0) return undefined
  const names = formatList(missed.map(({ name }) => name).sort())
  return falseVerdict(
    'ModelNotServed',
    `${start} is not served on ${names}: see its spec.serving.nodeSelector`,
  )
}

function checkProblems(
  { spec }: DeviceProfile,
  { problems, troubled }: TwinsState,
): ConditionState | undefined {
  const [first] = problems
  if (!first) return undefined
  const details = problems.map(({ node, source, message }) => `${node}: ${source}: ${message}`)
  const reason = REPORTED_REASONS.find((each) => each === first.reason) ?? 'CollectorsFailing'
  const message = `${troubled === 1 ? '1 node' : `${troubled} nodes`}: ${formatList(details, '; ')}`
  const sources = problems.slice(0, MAX_LISTED).map(({ source }) => source)
  const datasets = spec.datasets.map(({ name }) => name).filter((name) => sources.includes(name))
  return { status: 'False', reason, message, details: { datasets } }
}

/** @param expected leaves out the nodes whose taints keep collectors away */
function evaluateTwins(
  profile: DeviceProfile,
  { planDigest, stale, silentNodes, unpredicted, silent: listed }: TwinsState,
  { nodes, expected }: Record<'nodes' | 'expected', readonly NodeView[]>,
): ConditionState {
  const names = new Set(expected.map(({ name }) => name))
  const silent = listed.filter((name) => names.has(name))
  const count = Math.max(silent.length, silentNodes - (nodes.length - expected.length))
  const progress = `${count} of ${expected.length} nodes send no twins: ${formatList(silent)}`
  const isLost = stale > 0 || expected.some((node) => !isReady(node) && silent.includes(node.name))
  if (count > 0 && isLost) return { status: 'False', ...profileProblem('NodesSilent', progress) }
  if (count > 0 || planDigest === '') {
    const state = count > 0 ? progress : 'no node sends twins yet'
    return { status: 'Unknown', ...profileProblem('CollectorsStarting', state, getDaemonSetName(profile)) }
  }
  if (unpredicted.length > 0)
    return { status: 'False', ...profileProblem('NoPredictions', formatList(unpredicted)) }
  return { status: 'True', ...profileProblem('Reporting') }
}

/** Stays until the hub has removed the twins of a profile without `report`, because it makes the operator ask. */
export function buildTwinsStatus(
  { spec, status }: DeviceProfile,
  collection: CollectionView | undefined,
): Pick<DeviceProfileStatus, 'twins'> {
  const { hub } = collection ?? {}
  if (hub && hub.kind !== 'known') return status?.twins ? { twins: status.twins } : {}
  const state = hub?.state.twins
  if (!state || (state.planDigest === '' && listReports(spec).length === 0)) return {}
  const { total, stale, predicted, silentNodes, dropped } = state
  return {
    twins: { total, stale, predicted, silentNodes, ...(Object.keys(dropped).length > 0 && { dropped }) },
  }
}
