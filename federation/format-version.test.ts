import { expect, it } from 'vitest'
import { z } from 'zod'

import { formatVersion } from './format-version.ts'

const record = z.object({ formatVersion, name: z.string() })

it.each([{ name: 'a' }, { formatVersion: 1, name: 'a' }])('reads %j and adds no marker', (stored) => {
  expect(record.parse(stored)).toStrictEqual(stored)
})

it('rejects a higher version, and names it and the remedy', () => {
  expect(() => record.parse({ formatVersion: 2, name: 'a' })).toThrow(/version 2 .* newer release.*Upgrade/)
})

it.each([0, 1.5, '1', null])('rejects %j, which is no version', (marker) => {
  expect(record.safeParse({ formatVersion: marker, name: 'a' }).success).toBe(false)
})
