// Interprets a registry's responses. Errors never quote a whole body.
import * as z from 'zod'
import { tryParseJson } from '#util/attempt.ts'
import type { HttpResponse } from '../http/client.ts'
import { StorageError, type StorageErrorKind } from '../storage-error.ts'

const Errors = z.object({ errors: z.array(z.looseObject({ code: z.string().regex(/^[A-Z_]{1,64}$/) })) })
const MAX_EXPLANATION_LENGTH = 300

const KINDS: Partial<Record<number, StorageErrorKind>> = {
  401: 'Unauthenticated',
  403: 'Denied',
  404: 'NotFound',
}

export function toRegistryError(method: string, { status, headers, body }: HttpResponse): StorageError {
  const [first] = Errors.safeParse(tryParseJson(body)).data?.errors ?? []
  const summary = `the registry responded to ${method} with ${status} ${first?.code ?? ''}`.trimEnd()
  // Users choose the servers that the hub reads from, so only the explanation of a failed write is quoted.
  const message = summary + (first && ['PUT', 'POST'].includes(method) ? quoteExplanation(first) : '')
  if (status === 415 || (status === 400 && first?.code === 'MANIFEST_INVALID'))
    return new StorageError('ManifestRejected', message, { status })
  // A token service issues a token to any valid user, and the registry then answers 401 if it lacks the permission.
  const lacksScope = headers['www-authenticate']?.includes('insufficient_scope') ?? false
  return new StorageError(lacksScope ? 'Denied' : (KINDS[status] ?? 'Failed'), message, { status })
}

/** `detail` may be any JSON value. A URL's query is removed, because it may hold a secret. */
function quoteExplanation({ message, detail }: Record<string, unknown>): string {
  const parts = [message, detail].map((part) =>
    typeof part === 'string' ? part : JSON.stringify(part ?? {}),
  )
  const text = parts.filter((part) => part !== '' && part !== '{}').join(': ')
  const shown = text
    .slice(0, MAX_EXPLANATION_LENGTH)
    .replace(/\?\S+/g, '')
    .replace(/[^ -~]+/g, ' ')
  return shown && ` (${shown})`
}

/** Parses and validates a JSON response. */
export function parseResponse<Shape extends z.ZodType>(shape: Shape, body: Buffer): z.output<Shape> {
  const result = shape.safeParse(tryParseJson(body))
  if (result.success) return result.data
  throw new StorageError('Failed', 'the registry returned an unexpected response body')
}
