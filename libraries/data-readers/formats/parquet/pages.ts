// Reads a flat column chunk page by page, to limit memory use. The library would decode the whole row group.
import type { DataReader, DecodedArray } from 'hyparquet'
import { parquetHeader, readPage } from 'hyparquet/src/column.js'
import { convert, convertWithDictionary } from 'hyparquet/src/convert.js'
import { decompressPage, readDataPage, readDataPageV2 } from 'hyparquet/src/datapage.js'

import { checkPage, checkPageV2, type ColumnDecoder } from './rle-runs.ts'

/** @param bytes the column chunk */
export function* readPages(
  bytes: ArrayBuffer,
  decoder: ColumnDecoder,
  rows: number,
): Generator<ArrayLike<unknown>, undefined> {
  const reader = { view: new DataView(bytes), offset: 0 }
  let dictionary: DecodedArray | undefined
  let left = rows
  const defined = decoder.schemaPath
    .slice(1)
    .filter(({ element }) => element.repetition_type !== 'REQUIRED').length
  while (left > 0) {
    const header = parquetHeader(reader)
    if (header.type === 'DICTIONARY_PAGE') {
      const { data = [] } = readPage(reader, header, decoder, undefined, 0)
      dictionary = convert(data, decoder)
      continue
    }
    const declared = (header.data_page_header ?? header.data_page_header_v2)?.num_values ?? 0
    if (declared > left) throw new Error('a page has more values than its row group has rows')
    const { dataPage, definitionLevels } = decodePage(reader, header, decoder)
    const encoding = (header.data_page_header ?? header.data_page_header_v2)?.encoding ?? 'PLAIN'
    const values = convertWithDictionary(dataPage, dictionary, encoding, decoder)
    const cells = insertNulls(values, definitionLevels, defined)
    left -= cells.length
    yield cells
  }
}

function decodePage(
  reader: DataReader,
  header: ReturnType<typeof parquetHeader>,
  decoder: ColumnDecoder,
): ReturnType<typeof readDataPage> {
  const { codec, compressors } = decoder
  const { buffer, byteOffset } = reader.view
  const page = new Uint8Array(buffer, byteOffset + reader.offset, header.compressed_page_size)
  reader.offset += header.compressed_page_size
  if (header.data_page_header) {
    const unpacked = decompressPage(page, header.uncompressed_page_size, codec, compressors)
    checkPage(unpacked, header, decoder)
    return readDataPage(unpacked, header.data_page_header, decoder)
  }
  const v2 = header.data_page_header_v2
  if (!v2) throw new Error('unsupported page type')
  const levelBytes = v2.repetition_levels_byte_length + v2.definition_levels_byte_length
  const levels = page.subarray(0, levelBytes)
  const values = page.subarray(levelBytes)
  const size = header.uncompressed_page_size - levelBytes
  const isPacked = v2.is_compressed !== false && size > 0
  const unpacked = isPacked ? decompressPage(values, size, codec, compressors) : values
  checkPageV2(levels, unpacked, header, decoder)
  const whole = isPacked ? new Uint8Array(Buffer.concat([levels, unpacked])) : page
  return readDataPageV2(whole, { ...header, data_page_header_v2: { ...v2, is_compressed: false } }, decoder)
}

/** @param levels definition levels, below `defined` for a null; absent if the page has no nulls */
function insertNulls(
  values: DecodedArray,
  levels: ArrayLike<number> | undefined,
  defined: number,
): ArrayLike<unknown> {
  if (!levels?.length || levels.length === values.length) return values as ArrayLike<unknown>
  let next = 0
  return Array.from(levels, (level) => (level < defined ? undefined : (values[next++] as unknown)))
}
