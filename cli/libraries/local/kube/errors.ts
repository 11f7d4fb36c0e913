// Errors of the in-memory store, with the same status, reason and message as the API server's.
import { ApiError } from '#operator/kube/errors.ts'
import type { KubeObject, ResourceType } from '#operator/kube/types.ts'

type Type = ResourceType<KubeObject>

export function notFound(type: Type, name: string): ApiError {
  return createApiError(404, 'NotFound', `${getQualifiedResource(type)} "${name}" not found`)
}

export function alreadyExists(type: Type, name: string): ApiError {
  return createApiError(409, 'AlreadyExists', `${getQualifiedResource(type)} "${name}" already exists`)
}

export function conflict(type: Type, name: string, detail: string): ApiError {
  return createApiError(
    409,
    'Conflict',
    `Operation cannot be fulfilled on ${getQualifiedResource(type)} "${name}": ${detail}`,
  )
}

export function invalid(type: Type, name: string, detail: string): ApiError {
  const group = getApiGroup(type)
  const kind = group === '' ? type.kind : `${type.kind}.${group}`
  return createApiError(422, 'Invalid', `${kind} "${name}" is invalid: ${detail}`)
}

export function expired(requested: number, oldest: number): ApiError {
  return createApiError(410, 'Expired', `too old resource version: ${requested} (${oldest})`)
}

export function unsupported(feature: string): Error {
  return new Error(`${feature}: not supported by the in-memory API server`)
}

function createApiError(status: number, reason: string, message: string): ApiError {
  return new ApiError({ status, reason, message })
}

function getQualifiedResource(type: Type): string {
  const group = getApiGroup(type)
  return group === '' ? type.plural : `${type.plural}.${group}`
}

function getApiGroup({ apiVersion }: Type): string {
  return apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : ''
}
