import { expect, it } from 'vitest'
import { z } from 'zod'

import { formatVersion } from './format-version.ts'

const record = z.object({ formatVersion, name: z.string() })

it.each([{ name: 'a' }, { formatVersion: 1, name: 'a' }])(
  'parses %j without adding a format version',
  (stored) => {
    expect(record.parse(stored)).toStrictEqual(stored)
  },
)

it('rejects a newer format version with an error that says to upgrade', () => {
  expect(() => record.parse({ formatVersion: 2, name: 'a' })).toThrow(/version 2 .* newer release.*Upgrade/)
})

it.each([0, 1.5, '1', null])('rejects %j as a format version', (marker) => {
  expect(record.safeParse({ formatVersion: marker, name: 'a' }).success).toBe(false)
})
