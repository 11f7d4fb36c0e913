// Writes the ZIP archive of an .npz file.
import { crc32, deflateRawSync } from 'node:zlib'

const DEFLATE = 8

export function zip(files: Readonly<Record<string, Buffer>>, isCompressed = false): Buffer {
  const entries: Buffer[] = []
  const directory: Buffer[] = []
  let offset = 0
  for (const [title, content] of Object.entries(files)) {
    const name = Buffer.from(title)
    const data = isCompressed ? deflateRawSync(content) : content
    const utf8Names = 0x800
    const common = Buffer.concat([
      words(20, utf8Names, isCompressed ? DEFLATE : 0, 0, 0),
      longs(crc32(content), data.length, content.length),
      words(name.length, 0),
    ])
    const entry = Buffer.concat([longs(0x04034b50), common, name, data])
    entries.push(entry)
    directory.push(
      Buffer.concat([longs(0x02014b50), words(20), common, words(0, 0, 0), longs(0, offset), name]),
    )
    offset += entry.length
  }
  const listing = Buffer.concat(directory)
  const end = [
    longs(0x06054b50),
    words(0, 0, entries.length, entries.length),
    longs(listing.length, offset),
    words(0),
  ]
  return Buffer.concat([...entries, listing, ...end])
}

function words(...values: number[]): Buffer {
  return Buffer.from(Uint16Array.from(values).buffer)
}

function longs(...values: number[]): Buffer {
  return Buffer.from(Uint32Array.from(values).buffer)
}
