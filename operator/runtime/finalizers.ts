// Adds and removes our finalizer. Rereads the object, because the cached copy predates the status write. If a lagging
// API server returns an older object or none, throws a conflict so that the reconcile is retried.
import { FINALIZER } from '#crds/common/names.ts'
import type { KubeClient } from '../kube/api.ts'
import { addFinalizer, removeFinalizer } from '../kube/apply.ts'
import { ApiError } from '../kube/errors.ts'
import { toKey } from '../kube/types.ts'
import type { KubeObject, ObjectRef, ResourceType } from '../kube/types.ts'

export async function setFinalizer(
  client: KubeClient,
  type: ResourceType<KubeObject>,
  ref: ObjectRef & { uid: string },
  present: boolean,
): Promise<void> {
  const object = await client.get(type, { namespace: ref.namespace, name: ref.name })
  if (object?.metadata.uid !== ref.uid) throw staleReadError(type, ref, 'is missing')
  if (present) {
    await addFinalizer(client, type, object, FINALIZER)
    return
  }
  if (!object.metadata.finalizers?.includes(FINALIZER)) throw staleReadError(type, ref, 'lacks the finalizer')
  await removeFinalizer(client, type, object, FINALIZER)
}

function staleReadError(type: ResourceType<KubeObject>, ref: ObjectRef, problem: string): ApiError {
  const message = `${type.kind} ${toKey(ref)} ${problem} in the API server's response, which disagrees with the cache`
  return new ApiError({ status: 409, reason: 'Conflict', message })
}
