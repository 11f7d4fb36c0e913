// Compares each place of an orientation with the same value in EXIF, which image.test.ts compares with Pillow.
import { expect, it } from 'vitest'

import { decodeImage } from './decode-image.ts'
import { encodePng } from './encode.ts'
import { findChunk, writeChunk } from './png.ts'
import { loadSharp } from './sharp.ts'

const ORIENTATIONS = [1, 2, 3, 4, 5, 6, 7, 8]
const data = Uint8Array.from({ length: 18 }, (_, at) => 14 * at)
const PNG = Buffer.from(encodePng({ height: 2, width: 3, channels: 3, data }))
const sharp = await loadSharp()

const toXmp = (orientation: number): string =>
  `<x:xmpmeta xmlns:x="adobe:ns:meta/"><rdf:Description tiff:Orientation="${orientation}"/></x:xmpmeta>`
/** Big-endian, with one directory of one tag. */
const toExif = (orientation: number): Buffer =>
  Buffer.from(
    `4d4d002a000000080001011200030000000100${orientation.toString(16).padStart(2, '0')}000000000000`,
    'hex',
  )

function insertChunk(type: string, content: Uint8Array, before: 'IDAT' | 'IEND'): Buffer {
  const { start } = findChunk(PNG, before, 'none')!
  return Buffer.concat([PNG.subarray(0, start), writeChunk(type, content), PNG.subarray(start)])
}

it.each(['jpeg', 'png', 'webp'] as const)('applies an orientation in the XMP of a %s', async (format) => {
  for (const orientation of ORIENTATIONS) {
    const inXmp = await sharp(PNG).withXmp(toXmp(orientation)).toFormat(format).toBuffer()
    const inExif = await sharp(PNG).withMetadata({ orientation }).keepIccProfile().toFormat(format).toBuffer()
    expect(await decodeImage(inXmp), `orientation ${orientation}`).toEqual(await decodeImage(inExif))
  }
})

it('prefers EXIF to XMP', async () => {
  const both = await sharp(PNG).withMetadata({ orientation: 1 }).withXmp(toXmp(6)).jpeg().toBuffer()
  expect(await decodeImage(both)).toMatchObject({ height: 2, width: 3 })
})

it.each([
  ['after its pixels', (exif: Buffer) => insertChunk('eXIf', exif, 'IEND')],
  [
    'as text',
    (exif: Buffer) => {
      const text = `Raw profile type exif\0\nexif\n${exif.length + 6}\n457869660000\n${exif.toString('hex')}\n`
      return insertChunk('tEXt', Buffer.from(text), 'IDAT')
    },
  ],
])('applies the orientation of a PNG that has its EXIF data %s', async (_, write) => {
  for (const exif of ORIENTATIONS.map(toExif))
    expect(await decodeImage(write(exif))).toEqual(await decodeImage(insertChunk('eXIf', exif, 'IDAT')))
  expect(await decodeImage(write(toExif(6)))).toMatchObject({ height: 3, width: 2 })
})

it('ignores EXIF data that is cut off', async () => {
  const plain = await decodeImage(PNG)
  for (let length = 0; length < 20; length++)
    expect(await decodeImage(insertChunk('eXIf', toExif(6).subarray(0, length), 'IEND'))).toEqual(plain)
})
