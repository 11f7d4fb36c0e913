// Turns failed requests into sentences for the pages.
import { getErrorMessage } from '#util/errors.ts'
import { ApiError } from '#operator/kube/errors.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import type { WatchedKind } from './watched-kind.ts'

/** Without the method and path that start the message of an ApiError. */
export function getDetail(error: unknown): string {
  return removePeriod(error instanceof ApiError ? error.detail : getErrorMessage(error))
}

const removePeriod = (text: string): string => text.replace(/[.\s]+$/, '')

export function explainFailure(error: unknown): string {
  const status = error instanceof ApiError ? error.status : undefined
  if (status === 401) return "The API server does not accept the kubeconfig's credentials; log in again."
  if (status === 0) return `The API server is unreachable (${getDetail(error) || 'the connection failed'}).`
  return `The request failed: ${getDetail(error)}.`
}

/** @param namespace undefined for all namespaces */
export function explainRefusal({ type, refusal }: WatchedKind<KubeObject>, namespace?: string): string {
  if (refusal?.isNotFound)
    return `The cluster has no kind ${type.kind}; install or upgrade Tributary's chart and its CRDs.`
  const denied = `You may not list and watch ${type.plural}`
  return namespace === undefined
    ? `${denied} in all namespaces; choose one with --namespace.`
    : `${denied} in namespace ${namespace}; ask for the role view there.`
}
