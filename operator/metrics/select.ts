// Chooses the objects that get metrics. Pure. The choice is stable, so that series do not come and go between scrapes.
import type { KubeObject } from '../kube/types.ts'
import { toKey } from '../kube/types.ts'

/** `problem`: an alert fires for the object, or soon may. */
export type Priority = 'problem' | 'active' | 'idle'

/** An alert needs its object's metrics, so objects with a problem may exceed the limit by this factor. */
const PROBLEM_FACTOR = 10

/** Within a priority, newer objects come first. */
export function selectObjects<T extends KubeObject>(
  objects: readonly T[],
  limit: number,
  getPriority: (object: T) => Priority,
): readonly T[] {
  if (objects.length <= limit) return objects
  const { problem = [], active = [], idle = [] } = Object.groupBy(objects.toSorted(byAge), getPriority)
  const count = Math.max(limit, Math.min(problem.length, PROBLEM_FACTOR * limit))
  return [...problem, ...active, ...idle].slice(0, count)
}

function byAge({ metadata: a }: KubeObject, { metadata: b }: KubeObject): number {
  const first = a.creationTimestamp ?? ''
  const second = b.creationTimestamp ?? ''
  if (first !== second) return first > second ? -1 : 1
  return toKey(a) < toKey(b) ? -1 : 1
}
