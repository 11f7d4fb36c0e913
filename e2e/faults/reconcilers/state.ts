// Snapshots a run for comparison: the namespace's objects, the hub's data, and counts of created and deleted objects.
import type { KubeObject } from '#operator/kube/types.ts'
import type { ScriptedHub } from '#operator/testing/scripted-hub.ts'
import { applyMask } from './mask.ts'
import type { Mask } from './mask.ts'
import { getObjectKey } from './world.ts'
import type { World } from './world.ts'

export type State = Record<string, unknown>

/** @param opened the distinct rounds that the hub was asked to open */
export function snapshotState(
  { truth, made, gone }: World,
  hub: ScriptedHub,
  opened: ReadonlySet<string>,
  mask: Mask,
): State {
  const { rounds, models: edgeModels, profiles, pods } = truth
  const objects: KubeObject[] = [rounds, edgeModels, profiles, pods].flatMap((cache) => [...cache.values()])
  const campaigns = [...hub.campaigns.values()].map(({ plan, state }) => ({
    state,
    name: plan.name,
    training: plan.training,
    modelUid: plan.modelUid,
  }))
  const models = [...hub.models.values()].map(({ plan, state }) => ({ plan, state }))
  const state = {
    objects: Object.fromEntries(
      objects
        .map((object): [string, KubeObject] => [getObjectKey(object), stripVolatileFields(object)])
        .sort(([a], [b]) => (a < b ? -1 : 1)),
    ),
    hub: { campaigns, models },
    made: countUids(made),
    gone: countUids(gone),
    opened: [...opened].sort(),
  }
  return JSON.parse(applyMask(JSON.stringify(state).replace(DELETED_CAMPAIGNS, ''), mask)) as State
}

/** Not compared, because a fault may drop a campaign from this list. That only delays the campaign's cleanup. */
const DELETED_CAMPAIGNS = /,\{"name":"TRIBUTARY_DELETED_CAMPAIGNS","value":"[^"]*"\}/g

function countUids(uids: ReadonlyMap<string, ReadonlySet<string>>): Record<string, number> {
  return Object.fromEntries(
    [...uids]
      .map(([place, each]): [string, number] => [place, each.size])
      .sort(([a], [b]) => (a < b ? -1 : 1)),
  )
}

/** Strips server-managed fields. Also strips `status.participants`, which varies with the connected pods. */
function stripVolatileFields(object: KubeObject): KubeObject {
  const metadata: Record<string, unknown> = { ...object.metadata }
  for (const field of ['resourceVersion', 'managedFields', 'generation'])
    Reflect.deleteProperty(metadata, field)
  const status = { ...(object as { status?: object }).status }
  Reflect.deleteProperty(status, 'participants')
  return { ...object, metadata, status } as unknown as KubeObject
}

/** Describes the first differing field with both values, or returns undefined if they are equal. */
export function findFirstDifference(expected: unknown, found: unknown, path = ''): string | undefined {
  if (Object.is(expected, found)) return undefined
  if (!isObject(expected) || !isObject(found)) {
    return `${path}: expected ${formatValue(expected)}, found ${formatValue(found)}`
  }
  for (const field of new Set([...Object.keys(expected), ...Object.keys(found)])) {
    const difference = findFirstDifference(
      expected[field],
      found[field],
      path === '' ? field : `${path}.${field}`,
    )
    if (difference !== undefined) return difference
  }
  return undefined
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null
}

function formatValue(value: unknown): string {
  return value === undefined ? 'nothing' : JSON.stringify(value).slice(0, 300)
}
