import { expect, it } from 'vitest'

import { decompressLz4Block, decompressLz4Frame, decompressLz4Hadoop } from './lz4.ts'

/** The literals ab, a match of 6 bytes at distance 2, and the literal c. */
const BLOCK = '22 6162 0200 10 63'
const TEXT = 'ababababc'
const fromHex = (hex: string): Buffer => Buffer.from(hex.replaceAll(' ', ''), 'hex')

it.each([
  { name: 'a block', decompress: decompressLz4Block, hex: BLOCK, want: TEXT },
  { name: 'a long match', decompress: decompressLz4Block, hex: '1f 61 0100 ff01 00', want: 'a'.repeat(276) },
  {
    name: 'two Hadoop blocks',
    decompress: decompressLz4Hadoop,
    hex: `00000009 00000007 ${BLOCK}`.repeat(2),
    want: TEXT + TEXT,
  },
  { name: 'a bare block in place of Hadoop blocks', decompress: decompressLz4Hadoop, hex: BLOCK, want: TEXT },
  {
    name: 'a frame with checksums whose second block refers to an uncompressed block',
    decompress: decompressLz4Frame,
    hex: '04224d18 5440 00 02000080 6162 00000000 05000000 02 0200 10 63 00000000 00000000 00000000',
    want: TEXT,
  },
])('decompresses $name', ({ decompress, hex, want }) => {
  expect(Buffer.from(decompress(fromHex(hex), want.length)).toString()).toBe(want)
})

it.each([
  { name: 'output longer than expected', hex: BLOCK, size: 8 },
  { name: 'output shorter than expected', hex: BLOCK, size: 10 },
  { name: 'an impossible size', hex: BLOCK, size: 2 ** 40 },
  { name: 'a match before the start', hex: '22 6162 0300 10 63', size: 9 },
  { name: 'a distance of 0', hex: '22 6162 0000 10 63', size: 9 },
  { name: 'missing literals', hex: '30 6162', size: 3 },
])('rejects $name', ({ hex, size }) => {
  expect(() => decompressLz4Block(fromHex(hex), size)).toThrow('invalid LZ4 data')
})
