// Errors of the in-memory store, with the same status, reason and message as the API server's.
import { ApiError } from '#operator/kube/errors.ts'
import type { KubeObject, ResourceType } from '#operator/kube/types.ts'

type Type = ResourceType<KubeObject>

export function notFound(type: Type, name: string): ApiError {
  return refusal(404, 'NotFound', `${resourceOf(type)} "${name}" not found`)
}

export function alreadyExists(type: Type, name: string): ApiError {
  return refusal(409, 'AlreadyExists', `${resourceOf(type)} "${name}" already exists`)
}

export function conflict(type: Type, name: string, why: string): ApiError {
  return refusal(409, 'Conflict', `Operation cannot be fulfilled on ${resourceOf(type)} "${name}": ${why}`)
}

export function invalid(type: Type, name: string, why: string): ApiError {
  const group = groupOf(type)
  const kind = group === '' ? type.kind : `${type.kind}.${group}`
  return refusal(422, 'Invalid', `${kind} "${name}" is invalid: ${why}`)
}

export function expired(asked: number, oldest: number): ApiError {
  return refusal(410, 'Expired', `too old resource version: ${asked} (${oldest})`)
}

/** Error for a Kubernetes API feature that the operator does not use and the store does not implement. */
export function unsupported(what: string): Error {
  return new Error(`${what}: not supported by the in-memory API server`)
}

function refusal(status: number, reason: string, message: string): ApiError {
  return new ApiError({ status, reason, message })
}

function resourceOf(type: Type): string {
  const group = groupOf(type)
  return group === '' ? type.plural : `${type.plural}.${group}`
}

function groupOf({ apiVersion }: Type): string {
  return apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : ''
}
