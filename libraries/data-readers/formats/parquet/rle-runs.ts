// Validates the RLE runs of a Parquet page before the library decodes them. The library trusts run lengths regardless
// of the page size, so a corrupt file could keep it busy for hours.
import type { parquetHeader } from 'hyparquet/src/column.js'
import type { convert } from 'hyparquet/src/convert.js'
import { getMaxDefinitionLevel, getMaxRepetitionLevel } from 'hyparquet/src/schema.js'

export type ColumnDecoder = Parameters<typeof convert>[1]
type Header = ReturnType<typeof parquetHeader>

/** Writers pad the last bit-packed group, and some write empty groups. */
const MAX_PADDING = 512

/** @param page a decompressed version 1 data page */
export function checkPage(page: Uint8Array, header: Header, decoder: ColumnDecoder): void {
  const { num_values: values = 0, encoding } = header.data_page_header ?? {}
  let rest = page
  for (const level of getMaxLevels(decoder)) {
    if (level === 0) continue
    const length = readLength(rest)
    checkLevels(rest.subarray(4, 4 + length), level, values)
    rest = rest.subarray(4 + length)
  }
  checkValues(rest, encoding, { values, type: decoder.type })
}

/** Validates a version 2 data page, given its levels (never compressed) and its decompressed values. */
export function checkPageV2(
  levels: Uint8Array,
  body: Uint8Array,
  header: Header,
  decoder: ColumnDecoder,
): void {
  const v2 = header.data_page_header_v2
  if (!v2) return
  const { num_values: values, repetition_levels_byte_length: levelsEnd } = v2
  const [repetition, definition] = getMaxLevels(decoder)
  if (repetition > 0) checkLevels(levels.subarray(0, levelsEnd), repetition, values)
  if (definition > 0) checkLevels(levels.subarray(levelsEnd), definition, values)
  checkValues(body, v2.encoding, { values, type: decoder.type })
}

function getMaxLevels({ schemaPath }: ColumnDecoder): readonly [number, number] {
  return [getMaxRepetitionLevel(schemaPath), getMaxDefinitionLevel(schemaPath)]
}

function checkValues(
  body: Uint8Array,
  encoding: string | undefined,
  { values, type }: { readonly values: number; readonly type: string },
): void {
  if (type === 'BOOLEAN') {
    if (encoding === 'RLE') checkRuns(body.subarray(4), 1, values)
  } else if (encoding?.endsWith('_DICTIONARY')) checkRuns(body.subarray(1), body[0] ?? 0, values)
}

/** Every value needs a level. If levels are missing, the library would misread the following bytes as levels. */
function checkLevels(bytes: Uint8Array, level: number, values: number): void {
  const left = checkRuns(bytes, 32 - Math.clz32(level), values)
  if (left > 0) throw new Error('level runs are shorter than the page')
}

/** Returns how many of the page's values the runs do not cover. Throws if the runs have too many values. */
function checkRuns(bytes: Uint8Array, width: number, values: number): number {
  let left = values
  let at = 0
  while (left > 0 && at < bytes.length) {
    let header = 0
    for (let shift = 0; ; shift += 7) {
      const byte = bytes[at++] ?? 0
      header += (byte & 0x7f) * 2 ** shift
      if (byte < 0x80) break
      if (shift > 28) throw new Error('invalid run length')
    }
    const isPacked = header % 2 === 1
    const count = Math.floor(header / 2) * (isPacked ? 8 : 1)
    if (count > left + (isPacked ? MAX_PADDING : 0)) throw new Error('a run is longer than its page')
    at += isPacked ? (count * width) / 8 : Math.ceil(width / 8)
    left -= count
  }
  return left
}

function readLength(bytes: Uint8Array): number {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength).getUint32(0, true)
}
