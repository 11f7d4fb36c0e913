import { describe, expect, it } from 'vitest'

import { decodePersonalFile, encodePersonalFile, type PersonalParameters } from './personal-file.ts'

const PARAMETERS: PersonalParameters = {
  modelUid: 'model',
  campaign: 'campaign',
  round: 3,
  adapted: [],
  tensors: [{ name: 'head.bias', shape: [2] }],
  values: Float32Array.of(0.5, -2),
}
const FILE = encodePersonalFile(PARAMETERS)
const replace = (from: string, to: string) => Buffer.from(FILE.toString('latin1').replace(from, to), 'latin1')

describe('a personal parameter file', () => {
  it('is read back unchanged, even from an unaligned buffer', () => {
    expect(decodePersonalFile(FILE)).toEqual(PARAMETERS)
    expect(decodePersonalFile(Buffer.concat([Buffer.alloc(1), FILE]).subarray(1))).toEqual(PARAMETERS)
  })

  it.each([
    { name: 'is empty', file: Buffer.alloc(0), says: 'the header is damaged' },
    { name: 'ends within the header', file: FILE.subarray(0, 20), says: 'the header is damaged' },
    { name: 'has no JSON header', file: replace('{', '['), says: 'the header is damaged' },
    { name: 'lacks a field', file: replace('"round"', '"other"'), says: 'the header is damaged' },
    { name: 'is truncated', file: FILE.subarray(0, -4), says: 'have 4 bytes, but the tensors need 8' },
    { name: 'has a changed value', file: Buffer.from(FILE).fill(1, FILE.length - 1), says: 'do not match' },
    {
      name: 'has a value that is not finite',
      file: encodePersonalFile({ ...PARAMETERS, values: Float32Array.of(0, Infinity) }),
      says: 'value 1 is not finite',
    },
    {
      name: 'is from a newer release',
      file: replace('"formatVersion":1', '"formatVersion":2'),
      says: 'format version 2 was written by a newer release',
    },
  ])('is rejected if it $name', ({ file, says }) => {
    expect(() => decodePersonalFile(file)).toThrow(says)
  })
})
