// The nodes that match a campaign, and which of them can train. Cached until nodes, profiles or specs change.
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import type { NodeView, PodView } from '#operator/runtime/types.ts'
import { nodesByName } from '#operator/runtime/nodes.ts'
import { memoize, memoizeLast } from '#util/memoize.ts'
import type { Observation } from '../types.ts'
import { desiredConfigKey } from '../training-pod/profile-config.ts'
import { findCandidates } from './participants.ts'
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
function listDecidingProfiles({ campaign, profiles, missingProfiles }: Observation): Observation['profiles'] {
  const names = campaign.spec.participants.profiles
  const missing = names.findIndex((name) => missingProfiles.includes(name))
  return missing < 0 ? profiles : profiles.filter(({ name }) => names.indexOf(name) < missing)
}

const indexByName = memoize(
  (pool: readonly Candidate[]) => new Map(pool.map((each) => [each.node.name, each])),
)

export function getPoolByName(observed: Observation): ReadonlyMap<string, Candidate> {
  return indexByName(getPool(observed))
}

/** Whether the pod's DeviceProfile has changed since the pod was created. */
export function isOutdated(observed: Observation, { node, configKey }: PodView): boolean {
  const candidate = getPoolByName(observed).get(node)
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
