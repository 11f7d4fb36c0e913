// What the hub knows about each node, and which fields of a campaign need it. Pure.
import type { NodeFacts } from '#federation/wire/generated/tributary.ts'
import { memoize } from '#util/memoize.ts'
import type { Observation } from '../types.ts'

/** A campaign without these fields neither reads the facts nor needs a hub that has them. */
export function listPlannedFields({ campaign: { spec }, profiles }: Observation): string[] {
  const fields = (['selection', 'overProvision', 'minCharge', 'maxRefusals'] as const)
    .filter((field) => spec.participants[field] !== undefined)
    .map((field) => `spec.participants.${field}`)
  const isMetered = spec.modelRef && profiles.some((profile) => profile.spec.link?.bytesPerDay !== undefined)
  return isMetered ? [...fields, "DeviceProfile's spec.link.bytesPerDay"] : fields
}

const indexByNode = memoize(
  (nodes: readonly NodeFacts[]) => new Map(nodes.map((facts) => [facts.node, facts])),
)

export function findFacts({ planning }: Observation, node: string): NodeFacts | undefined {
  return planning && indexByNode(planning.nodes).get(node)
}
