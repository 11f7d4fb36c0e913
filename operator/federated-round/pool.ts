// Memoizes the nodes that match a campaign, and which of them can train. All callers in one reconcile share the same
// lists, and the pool is reused across reconciles until nodes, profiles or specs change.
import type { NodeView } from '#operator/objects.ts'
import { nodesByName } from '#operator/nodes.ts'
import { once, whileSame } from '#operator/once.ts'
import type { Observation } from './decision.ts'
import { candidates } from './participants.ts'
import type { Candidate } from './participants.ts'
import { obstaclesIn } from './usable.ts'

const keepPool = whileSame<readonly Candidate[]>()

/** Returns the campaign's candidates, sorted by name. */
export const poolOf = once(({ campaign, profiles, nodes, model }: Observation): readonly Candidate[] => {
  const inputs = [nodes, model?.data, ...profiles.flatMap(({ name, spec }) => [name, spec])]
  return keepPool(campaign.spec, inputs, () => candidates(campaign, profiles, nodes, model?.data))
})

const byName = once((pool: readonly Candidate[]) => new Map(pool.map((each) => [each.node.name, each])))

export function poolByName(seen: Observation): ReadonlyMap<string, Candidate> {
  return byName(poolOf(seen))
}

/** Looks up any node in the cluster, not only candidates. */
export function nodeNamed({ nodes }: Pick<Observation, 'nodes'>, name: string): NodeView | undefined {
  return nodesByName(nodes).get(name)
}

const judge = once((seen: Observation) => {
  const obstacleTo = obstaclesIn(seen)
  return Object.groupBy(poolOf(seen), ({ node }) => (obstacleTo(node) ? 'hindered' : 'usable'))
})

export function usableOf(seen: Observation): readonly Candidate[] {
  return judge(seen).usable ?? []
}

/** Returns the candidates that cannot train. */
export function hinderedOf(seen: Observation): readonly Candidate[] {
  return judge(seen).hindered ?? []
}
