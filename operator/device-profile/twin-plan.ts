// Builds the plan that tells the hub which twins a DeviceProfile may have. Pure.
import { createHash } from 'node:crypto'
import { listReports } from '#crds/device-profile/twins.ts'
import type { TwinPlan } from '#federation/wire/generated/tributary.ts'
import type { DeviceProfile, NodeView } from '../runtime/types.ts'
import { getDaemonSetName } from './daemon-set.ts'
import type { CollectionView } from './observe.ts'

/**
 * Returns undefined if the hub has this plan already, or cannot take one.
 * @param nodes the nodes that the profile selects, also unreachable ones: their twins stay, as stale
 */
export function planTwins(
  profile: DeviceProfile,
  nodes: readonly NodeView[],
  collection: CollectionView | undefined,
): TwinPlan | undefined {
  const known = collection?.hub?.kind === 'known' ? collection.hub.state.twins : undefined
  if (!known) return undefined
  const plan = buildTwinPlan(profile, nodes)
  return plan.digest === known.planDigest ? undefined : plan
}

function buildTwinPlan(profile: DeviceProfile, nodes: readonly NodeView[]): TwinPlan {
  const { uid, namespace, name, spec } = profile
  const datasets = listReports(spec).map(({ dataset, model }) => ({ name: dataset, model }))
  const common = { uid, namespace, name, datasets, daemonSet: getDaemonSetName(profile) }
  if (datasets.length === 0) return { ...common, nodes: [], digest: '' }
  const plan = { ...common, nodes: nodes.map((node) => node.name).sort() }
  return { ...plan, digest: createHash('sha256').update(JSON.stringify(plan)).digest('hex') }
}
