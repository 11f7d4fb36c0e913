// Interprets a registry's responses. Errors never quote a body.
import * as z from 'zod'
import type { HttpResponse } from '../http/client.ts'
import { StorageError, type StorageErrorKind } from '../storage-error.ts'

const Errors = z.object({ errors: z.array(z.object({ code: z.string().regex(/^[A-Z_]{1,64}$/) })).min(1) })

const KINDS: Partial<Record<number, StorageErrorKind>> = {
  401: 'Unauthenticated',
  403: 'Denied',
  404: 'NotFound',
}

export function toRegistryError(method: string, { status, headers, body }: HttpResponse): StorageError {
  const code = Errors.safeParse(tryParseJson(body)).data?.errors[0]?.code ?? ''
  const message = `the registry responded to ${method} with ${status} ${code}`.trimEnd()
  // A token service issues a token to any valid user, and the registry then answers 401 if it lacks the permission.
  const lacksScope = headers['www-authenticate']?.includes('insufficient_scope') ?? false
  return new StorageError(lacksScope ? 'Denied' : (KINDS[status] ?? 'Failed'), message, { status })
}

/** Parses and validates a JSON response. */
export function parseResponse<Shape extends z.ZodType>(shape: Shape, body: Buffer): z.output<Shape> {
  const result = shape.safeParse(tryParseJson(body))
  if (result.success) return result.data
  throw new StorageError('Failed', 'the registry returned an unexpected response body')
}

export function tryParseJson(body: Buffer): unknown {
  try {
    return JSON.parse(body.toString())
  } catch {
    return undefined
  }
}
