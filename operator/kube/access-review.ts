// Asks the API server whether a user may do something.
import type { KubeClient } from './api.ts'
import { type KubeObject, resourceType } from './types.ts'

interface AccessReview extends KubeObject {
  spec: object
  status?: { allowed?: boolean; denied?: boolean; evaluationError?: string }
}

const accessReviews = resourceType<AccessReview>({
  apiVersion: 'authorization.k8s.io/v1',
  kind: 'SubjectAccessReview',
  plural: 'subjectaccessreviews',
  namespaced: false,
})

/** Rejects if the API server cannot decide, such as when its authorization webhook is down. */
export async function reviewAccess(client: KubeClient, spec: object, type = accessReviews): Promise<boolean> {
  const { apiVersion, kind } = type
  const { status = {} } = await client.create(type, {
    apiVersion,
    kind,
    metadata: { name: '' },
    spec,
  })
  if (!status.allowed && !status.denied && status.evaluationError) throw new Error(status.evaluationError)
  return status.allowed === true
}

/** Every user may ask this about themselves. */
export function reviewOwnAccess(client: KubeClient, resourceAttributes: object): Promise<boolean> {
  const type = { ...accessReviews, kind: 'SelfSubjectAccessReview', plural: 'selfsubjectaccessreviews' }
  return reviewAccess(client, { resourceAttributes }, type)
}
