// Streams the XML files in a workbook, and limits what the workbook unpacks to. The parser expands no declared entities.
import { crc32 } from 'node:zlib'

import { Parser } from 'saxen'
import type { Entry, ZipFile } from 'yauzl'

import { UnreadableError } from '../../table/errors.ts'
import { withSafeErrors } from '../common/columnar.ts'

export interface Archive {
  readonly archive: ZipFile
  readonly entries: readonly Entry[]
}

export type Attributes = Readonly<Record<string, string | undefined>>

/** Names have no namespace prefix. */
interface Handlers {
  readonly open?: (name: string, getAttributes: () => Attributes) => void
  /** `text` is that of an element without children. */
  readonly close?: (name: string, text: string) => void
}

const MEBIBYTE = 2 ** 20
/** Real workbooks unpack to 5 to 30 times their size, and an archive bomb to 1,000 times. */
const MAX_RATIO = 100
const MIN_LIMIT = 16 * MEBIBYTE
const MAX_LIMIT = 2048 * MEBIBYTE
/** Excel allows 32,767 characters in a cell. */
const MAX_TOKEN = MEBIBYTE
const MAX_DEPTH = 64

export const corrupt = (): UnreadableError =>
  new UnreadableError('it is not a valid Excel file (truncated, corrupt or unsupported); write it again')

export class XmlParts {
  readonly #archive: ZipFile
  readonly #entries: ReadonlyMap<string, Entry>
  readonly #limit: number
  #bytes = 0

  constructor({ archive, entries }: Archive, maximumBytes: number) {
    this.#archive = archive
    this.#entries = new Map(entries.map((entry) => [entry.fileName.toLowerCase(), entry]))
    this.#limit = Math.min(maximumBytes, MAX_LIMIT, Math.max(MIN_LIMIT, MAX_RATIO * archive.fileSize))
  }

  has(path: string): boolean {
    return this.#entries.has(path.toLowerCase())
  }

  /** Counts bytes that are unpacked or generated. */
  spend(bytes: number): void {
    this.#bytes += bytes
    if (this.#bytes > this.#limit) throw tooLarge(this.#limit)
  }

  /** Does nothing if the part is absent. The ZIP library fails if a part exceeds its declared size. */
  async read(path: string, handlers: Handlers, limit = Infinity): Promise<void> {
    const entry = this.#entries.get(path.toLowerCase())
    if (!entry) return
    if (entry.uncompressedSize > limit) throw tooLarge(limit)
    this.spend(entry.uncompressedSize)
    const stream = await withSafeErrors('Excel', () => this.#archive.openReadStreamPromise(entry))
    const chunks = stream[Symbol.asyncIterator]() as AsyncIterator<Buffer, undefined>
    const parser = createParser(handlers)
    const decoder = new TextDecoder()
    let checksum = 0
    try {
      for (;;) {
        const { value } = await withSafeErrors('Excel', () => chunks.next())
        if (!value) break
        checksum = crc32(value, checksum)
        parser.write(decoder.decode(value, { stream: true }))
      }
    } finally {
      stream.destroy()
    }
    parser.end()
    if (checksum !== entry.crc32) throw corrupt()
  }
}

function tooLarge(limit: number): UnreadableError {
  return new UnreadableError(`the workbook unpacks to more than ${limit} bytes; save the sheet as CSV`)
}

function createParser({ open, close }: Handlers): { write: (xml: string) => void; end: () => void } {
  const toLocal = (name: string): string => name.slice(name.indexOf(':') + 1)
  let text = ''
  let depth = 0
  let sinceTag = 0
  const parser = new Parser()
  parser.on('openTag', (name, getAttributes) => {
    text = ''
    sinceTag = 0
    if (++depth > MAX_DEPTH) throw corrupt()
    open?.(toLocal(name), getAttributes)
  })
  parser.on('closeTag', (name) => {
    depth -= 1
    close?.(toLocal(name), text)
  })
  parser.on('text', (part) => (text += decodeXml(part)))
  parser.on('cdata', (part) => (text += part))
  parser.on('error', () => {
    throw corrupt()
  })
  return {
    write(xml) {
      // The parser scans an unfinished token again with each chunk.
      sinceTag += xml.length
      if (sinceTag > MAX_TOKEN) throw corrupt()
      parser.write(xml)
    },
    end() {
      if (parser.end() || depth > 0) throw corrupt()
    },
  }
}

const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }

/** The parser's own function misses references such as &#xA;. */
export function decodeXml(text = ''): string {
  if (!text.includes('&')) return text
  return text.replaceAll(
    /&(amp|lt|gt|quot|apos|#x[\dA-Fa-f]{1,5}|#\d{1,6});/g,
    (_, name: string) => ENTITIES[name] ?? String.fromCodePoint(Number(name.replace('#', '0'))),
  )
}
