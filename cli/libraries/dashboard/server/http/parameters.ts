// Validates everything that a request supplies, before it reaches a source.
import * as z from 'zod'
import { MAX_PAGE_NODES } from '#federation/wire/node-pages.ts'
import { MAX_COMPARED } from '#insights/comparison/comparison.ts'
import { ACTIONS } from '../../api.ts'
import { RequestError } from '../failure.ts'

const name = z
  .string()
  .max(253)
  .regex(/^[a-z0-9]+((-+|\.)[a-z0-9]+)*$/, 'must be a Kubernetes name')
const integer = z
  .string()
  .regex(/^\d{1,9}$/, 'must be a whole number')
  .transform(Number)
const limit = (most: number) =>
  integer.refine((value) => value <= most, `must be at most ${most}`).exactOptional()

export const RefParameters = z.object({ namespace: name, name })

const CampaignPath = z
  .string()
  .transform((text) => text.split('/'))
  .pipe(z.tuple([z.enum(['campaigns', 'records']), name, name]))
  .transform(([kind, namespace, name]) => ({ kind, namespace, name }))

export const CompareParameters = z.strictObject({
  c: z.array(CampaignPath).min(1).max(MAX_COMPARED, `at most ${MAX_COMPARED} campaigns can be compared`),
})

export const DETAIL_PARAMETERS = {
  nodes: z.strictObject({
    zone: z.string().max(63).exactOptional(),
    state: z.string().max(128).exactOptional(),
    name: z.string().max(253).exactOptional(),
    version: integer.exactOptional(),
    offset: integer.exactOptional(),
    limit: limit(MAX_PAGE_NODES),
  }),
  versions: z.strictObject({ before: integer.exactOptional(), limit: limit(200) }),
}

export const ActionBody = z.strictObject({ action: z.enum(ACTIONS), state: z.string().max(64) })

export function parse<Schema extends z.ZodType>(schema: Schema, value: unknown): z.output<Schema> {
  const { success, data, error } = schema.safeParse(value, { reportInput: true })
  if (success) return data
  const { path = [], message = '', input } = error.issues[0] ?? {}
  const found =
    typeof input === 'string' || typeof input === 'number' ? ` ${JSON.stringify(input).slice(0, 80)}` : ''
  throw new RequestError('Invalid', `Invalid ${path.join('.') || 'request'}${found}: ${message}.`)
}
