// The nodes that match a campaign, and which of them can train. Cached until nodes, profiles or specs change.
import type { NodeView } from '#operator/runtime/types.ts'
import { nodesByName } from '#operator/runtime/nodes.ts'
import { memoize, memoizeLast } from '#lib/memoize.ts'
import type { Observation } from '../types.ts'
import { findCandidates } from './participants.ts'
import type { Candidate } from './participants.ts'
import { getBlockerFinder } from './availability.ts'

const cachePool = memoizeLast<readonly Candidate[]>()

/** Returns the campaign's candidates, sorted by name. */
export const getPool = memoize(({ campaign, profiles, nodes, model }: Observation): readonly Candidate[] => {
  const inputs = [nodes, model?.data, ...profiles.flatMap(({ name, spec }) => [name, spec])]
  return cachePool(campaign.spec, inputs, () => findCandidates(campaign, profiles, nodes, model?.data))
})

const indexByName = memoize(
  (pool: readonly Candidate[]) => new Map(pool.map((each) => [each.node.name, each])),
)

export function getPoolByName(observed: Observation): ReadonlyMap<string, Candidate> {
  return indexByName(getPool(observed))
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
