import { expect, it } from 'vitest'
import { toRegistryError } from './responses.ts'

it.each<[string, object, string]>([
  ['PUT', { message: 'manifest invalid', detail: 'unknown type' }, ' (manifest invalid: unknown type)'],
  ['PUT', { message: 'manifest invalid', detail: {} }, ' (manifest invalid)'],
  ['PUT', { detail: { field: 'config' } }, ' ({"field":"config"})'],
  ['PUT', { detail: null }, ''],
  [
    'POST',
    { message: 'cannot reach https://s3.example/a?key=secret now' },
    ' (cannot reach https://s3.example/a now)',
  ],
  ['POST', { message: `a\u001b[2J\n${'b'.repeat(1000)}` }, ` (a [2J ${'b'.repeat(294)})`],
  ['GET', { message: 'from a server that a user chose' }, ''],
])('explains a failed %s (case %#)', (method, fields, explanation) => {
  const body = Buffer.from(JSON.stringify({ errors: [{ code: 'MANIFEST_INVALID', ...fields }] }))
  expect(toRegistryError(method, { status: 400, headers: {}, body }).message).toBe(
    `the registry responded to ${method} with 400 MANIFEST_INVALID${explanation}`,
  )
})
