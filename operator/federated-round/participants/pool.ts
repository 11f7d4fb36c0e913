// The nodes that match a campaign, and which of them can train. Cached until nodes, profiles or specs change.
import { listProfileNames, getCampaignType } from '#crds/federated-round/spec-access.ts'
import type { NodeView, PodView } from '#operator/runtime/types.ts'
import { selectsNode, nodesByName } from '#operator/runtime/nodes.ts'
import { memoize, memoizeLast } from '#util/memoize.ts'
import type { Observation } from '../types.ts'
import { desiredConfigKey } from '../training-pod/profile-config.ts'
import { findCandidates, findEvaluators } from './participants.ts'
import type { Candidate } from './participants.ts'
import { getBlockerFinder } from './availability.ts'

const cachePool = memoizeLast<readonly Candidate[]>()

/** Returns the campaign's candidates, sorted by name. */
export const getPool = memoize((observed: Observation): readonly Candidate[] => {
  const { campaign, nodes, model } = observed
  const profiles = listDecidingProfiles(observed)
  const inputs = [nodes, model?.data, ...profiles.flatMap(({ name, spec }) => [name, spec])]
  return cachePool(campaign.spec, inputs, () => findCandidates(campaign, profiles, nodes, model?.data))
})

/** A node uses the first profile that matches. A later one must not take over from a missing one, which may convert values. */
function listDecidingProfiles(observed: Observation): Observation['profiles'] {
  const { campaign, evaluatorProfiles = [], missingProfiles } = observed
  const profiles = [...evaluatorProfiles, ...observed.profiles]
  const names = listProfileNames(campaign.spec)
  const missing = names.findIndex((name) => missingProfiles.includes(name))
  return missing < 0 ? profiles : profiles.filter(({ name }) => names.indexOf(name) < missing)
}

const cacheEvaluators = memoizeLast<readonly Candidate[]>()

/**
 * Returns the nodes that only evaluate, sorted by name. There are none while one of their profiles is missing, because
 * the others would otherwise decide alone.
 */
export const getEvaluators = memoize((observed: Observation): readonly Candidate[] => {
  const { campaign, nodes, model, evaluatorProfiles: profiles = [], budgets } = observed
  if (profiles.length !== campaign.spec.evaluators?.profiles.length || budgets?.onEvaluators) return []
  const inputs = [nodes, model?.data, ...profiles.flatMap(({ name, spec }) => [name, spec])]
  return cacheEvaluators(campaign.spec, inputs, () => findEvaluators(campaign, profiles, nodes, model?.data))
})

/** Without this, the other evaluators would decide alone as soon as a profile's last node is deleted. */
export function listVacantProfiles(observed: Observation): string[] {
  const { campaign, evaluatorProfiles = [] } = observed
  return evaluatorProfiles
    .filter(
      ({ spec }) => !getEvaluators(observed).some(({ node }) => selectsNode(spec, campaign.namespace, node)),
    )
    .map(({ name }) => name)
}

const indexByName = memoize(
  (pool: readonly Candidate[]) => new Map(pool.map((each) => [each.node.name, each])),
)

export function getPoolByName(observed: Observation): ReadonlyMap<string, Candidate> {
  return indexByName(getPool(observed))
}

/** Finds a node that may have a pod: a candidate or an evaluator. */
export function findPodCandidate(observed: Observation, node: string): Candidate | undefined {
  return getPoolByName(observed).get(node) ?? indexByName(getEvaluators(observed)).get(node)
}

/** Whether the pod's DeviceProfile has changed since the pod was created. */
export function isOutdated(observed: Observation, { node, configKey }: PodView): boolean {
  const candidate = findPodCandidate(observed, node)
  if (configKey === undefined || candidate === undefined) return false
  return configKey !== desiredConfigKey(candidate, getCampaignType(observed.campaign.spec))
}

/** Looks up any node in the cluster, not only candidates. */
export function findNode({ nodes }: Pick<Observation, 'nodes'>, name: string): NodeView | undefined {
  return nodesByName(nodes).get(name)
}

const partitionPool = memoize((observed: Observation) => {
  const findBlocker = getBlockerFinder(observed)
  return Object.groupBy(getPool(observed), ({ node }) => (findBlocker(node) ? 'hindered' : 'usable'))
})

export function getUsableNodes(observed: Observation): readonly Candidate[] {
  return partitionPool(observed).usable ?? []
}

export function getBlockedNodes(observed: Observation): readonly Candidate[] {
  return partitionPool(observed).hindered ?? []
}
