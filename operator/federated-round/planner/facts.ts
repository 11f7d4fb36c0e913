// What the hub knows about each node, and which fields of a campaign need it. Pure.
import type { NodeFacts } from '#federation/wire/generated/tributary.ts'
import { memoize } from '#util/memoize.ts'
import type { Observation } from '../types.ts'

/** Whether the campaign has a field that needs the facts. */
export function needsFacts({ campaign: { spec }, profiles }: Observation): boolean {
  const { selection, overProvision, minCharge, maxRefusals } = spec.participants
  if ((selection ?? overProvision ?? minCharge ?? maxRefusals) !== undefined) return true
  return (
    spec.modelRef !== undefined && profiles.some((profile) => profile.spec.link?.bytesPerDay !== undefined)
  )
}

const indexByNode = memoize(
  (nodes: readonly NodeFacts[]) => new Map(nodes.map((facts) => [facts.node, facts])),
)

export function findFacts({ planning }: Observation, node: string): NodeFacts | undefined {
  return planning && indexByNode(planning.nodes).get(node)
}
