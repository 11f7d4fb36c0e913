import { describe, expect, it } from 'vitest'

import { checkPageV2, type ColumnDecoder } from './rle-runs.ts'

/** A nullable INT32 column. The definition level of each row takes one bit. */
const decoder = {
  type: 'INT32',
  schemaPath: [{ element: { name: 'root' } }, { element: { name: 'a', repetition_type: 'OPTIONAL' } }],
} as unknown as ColumnDecoder

function check(levels: number[], values: number, encoding = 'PLAIN', body: number[] = []): void {
  const v2 = { num_values: values, encoding, repetition_levels_byte_length: 0 }
  const header = { data_page_header_v2: v2 } as unknown as Parameters<typeof checkPageV2>[2]
  checkPageV2(Uint8Array.from(levels), Uint8Array.from(body), header, decoder)
}

describe('checkPageV2', () => {
  it.each([
    { name: 'a run that covers the page exactly', levels: [2 * 3, 1], values: 3 },
    { name: 'several runs', levels: [2 * 2, 1, 2 * 1, 0], values: 3 },
    { name: 'a bit-packed run padded to eight values', levels: [1 + 2 * 1, 0b111], values: 3 },
  ])('accepts $name', ({ levels, values }) => {
    expect(() => check(levels, values)).not.toThrow()
  })

  it.each([
    { name: 'one value too many', levels: [2 * 4, 1], values: 3 },
    { name: 'a run of two billion values', levels: [0xfe, 0xff, 0xff, 0xff, 0x0f, 1], values: 3 },
    { name: 'too many bit-packed values', levels: [0xff, 0xff, 0xff, 0xff, 0x0f, 1], values: 3 },
    { name: 'one value too few', levels: [2 * 2, 1], values: 3 },
    { name: 'nothing', levels: [], values: 3 },
    { name: 'an unterminated varint', levels: [0xff, 0xff, 0xff, 0xff, 0xff, 0xff], values: 3 },
  ])('rejects levels with $name', ({ levels, values }) => {
    expect(() => check(levels, values)).toThrow(/run/)
  })

  it('also validates runs of dictionary indices', () => {
    expect(() => check([2 * 3, 1], 3, 'RLE_DICTIONARY', [1, 2 * 3, 0])).not.toThrow()
    expect(() => check([2 * 3, 1], 3, 'RLE_DICTIONARY', [1, 2 * 4, 0])).toThrow(/run/)
  })
})
