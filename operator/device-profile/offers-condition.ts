// Computes the ModelsOffered condition: whether the nodes announce their models to microcontrollers and, if not, why.
import type { DeviceProfileStatus } from '#crds/device-profile/device-profile.ts'
import { profileProblem } from '#crds/problems/problems.ts'
import type { CollectionState } from '#federation/wire/generated/tributary.ts'
import { OFFER_PROBLEMS } from '#federation/wire/reports/collector-problems.ts'
import { type ConditionState, hubUnreachable } from '../runtime/conditions.ts'
import type { DeviceProfile, NodeView } from '../runtime/types.ts'
import {
  checkConfig,
  checkPods,
  countExpectedCollectors,
  falseVerdict,
  formatList,
} from './collecting-condition.ts'
import { getDaemonSetName } from './daemon-set.ts'
import type { CollectionView } from './observe.ts'

/** @param nodes the nodes that the profile selects */
export function evaluateOffers(
  profile: DeviceProfile,
  nodes: readonly NodeView[],
  collection: CollectionView,
): ConditionState {
  const { hub, models } = collection
  const unusable = checkConfig(profile, nodes, collection)
  if (unusable) return unusable
  const missing = profile.spec.microcontrollers?.models.find(({ name }) => !models.has(name))
  if (missing) return { status: 'False', ...profileProblem('ModelNotFound', missing.name, profile.namespace) }
  const failure = checkPods(nodes, collection)
  if (failure) return failure
  if (hub?.kind !== 'known') return hubUnreachable(hub?.message ?? '')
  return evaluateReports(profile, hub.state, countExpectedCollectors(nodes, collection))
}

function evaluateReports(profile: DeviceProfile, state: CollectionState, expected: number): ConditionState {
  const { problems = [], complete = 0 } = state.offers ?? {}
  const progress = `${complete} of ${expected} nodes announce all models`
  const [first] = problems
  if (first) {
    const details = problems.map(({ node, source, message }) => `${node}: ${source}: ${message}`)
    const reason = OFFER_PROBLEMS.find((each) => each === first.reason) ?? 'CollectorsFailing'
    return falseVerdict(reason, `${progress}; ${formatList(details, '; ')}`)
  }
  if (complete > 0 && complete >= expected)
    return { status: 'True', reason: 'ModelsOffered', message: progress }
  return { status: 'Unknown', ...profileProblem('CollectorsStarting', progress, getDaemonSetName(profile)) }
}

/** Keeps the previous versions while the hub is unreachable. */
export function buildOffersStatus(
  { spec, status }: DeviceProfile,
  { hub }: CollectionView,
): Pick<DeviceProfileStatus, 'offeredVersions'> {
  const offeredVersions = hub?.kind === 'known' ? hub.state.offers?.versions : status?.offeredVersions
  return spec.microcontrollers && offeredVersions?.length ? { offeredVersions } : {}
}
