// Detects binary formats by their magic bytes.

const SIGNATURES = [
  ['PAR1', 'Parquet'],
  ['\u0093NUMPY', 'npy'],
  ['PK\u0003\u0004', 'ZIP'],
  ['SQLite format 3\0', 'SQLite'],
  ['ARROW1\0\0', 'Arrow'],
  ['FEA1\0\0\0\0', 'Feather 1'],
] as const
export type BinaryFormat = (typeof SIGNATURES)[number][1]

export const SIGNATURE_BYTES = 16
const CONTROL = /[^\t\n\r -\u00FF]/

export function detectBinaryFormat(bytes: Buffer): BinaryFormat | undefined {
  if (isArrowStream(bytes)) return 'Arrow'
  const start = bytes.toString('latin1', 0, SIGNATURE_BYTES)
  // A CSV column name may also start with PAR1. A complete binary file has a control character near its start.
  if (start !== 'PAR1' && !CONTROL.test(start)) return undefined
  return SIGNATURES.find(([signature]) => start.startsWith(signature))?.[1]
}

/** An Arrow stream has no magic number. It starts with a continuation marker, the schema length and a small offset. */
function isArrowStream(bytes: Buffer): boolean {
  if (bytes.length < 12 || bytes.readInt32LE(0) !== -1) return false
  const length = bytes.readUInt32LE(4)
  const offset = bytes.readUInt32LE(8)
  return length % 4 === 0 && offset > 0 && offset < Math.min(length, 256)
}
