// Validates the query parameters of a subresource request.
import * as z from 'zod'
import { formatFirstIssue } from '#federation/artifact/dsse.ts'
import { RequestError } from '#federation/coordinator/errors.ts'

export const integer = z
  .string()
  .regex(/^\d{1,15}$/, 'expected a non-negative integer')
  .transform(Number)

export function parseParameters<Schema extends z.ZodType>(
  schema: Schema,
  parameters: Readonly<Record<string, string>>,
): z.output<Schema> {
  const result = schema.safeParse(parameters)
  if (result.success) return result.data
  throw new RequestError('invalid', 'BadRequest', `invalid query: ${formatFirstIssue(result.error)}`)
}
