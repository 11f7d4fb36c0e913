// Recognizes a file by its first bytes. Names and content types are never trusted.
import { MediaError } from './errors.ts'
import { adviseByContent } from '../unsupported/formats.ts'
import { skipTags } from './recording.ts'

export type MediaKind = 'image' | 'audio'

export interface MediaFormat {
  readonly name: string
  readonly kind: MediaKind
  readonly isSupported: boolean
}

const SNIFF_BYTES = 256

/* eslint-disable no-control-regex -- the signatures are binary, and are matched as Latin-1 */
const SIGNATURES: readonly (readonly [name: string, kind: MediaKind, signature: RegExp])[] = [
  ['JPEG', 'image', /^\xff\xd8\xff/],
  ['PNG', 'image', /^\x89PNG\r\n\x1a\n/],
  ['WebP', 'image', /^RIFF.{4}WEBP/s],
  ['TIFF', 'image', /^(II[*+]\0|MM\0[*+])/],
  ['WAV', 'audio', /^(RIFF|RF64).{4}WAVE/s],
  ['GIF', 'image', /^GIF8[79]a/],
  ['BMP', 'image', /^BM.{4}\0{4}/s],
  ['AVIF', 'image', /^.{4}ftypavi[fs]/s],
  ['HEIC', 'image', /^.{4}ftyp(hei[cxms]|hev[cx]|m[is]f1)/s],
  ['JPEG 2000', 'image', /^(\0\0\0\x0cjP {2}|\xff\x4f\xff\x51)/],
  ['JPEG XL', 'image', /^(\0\0\0\x0cJXL |\xff\x0a)/],
  ['PPM', 'image', /^P[1-6]\s+[\d#]/],
  ['DICOM', 'image', /^.{128}DICM/s],
  ['SVG', 'image', /^(\xef\xbb\xbf)?\s*(<[?!].*)?<(!DOCTYPE )?svg/s],
  ['big-endian WAV', 'audio', /^RIFX.{4}WAVE/s],
  ['FLAC', 'audio', /^fLaC/],
  ['Ogg', 'audio', /^OggS/],
  ['AIFF', 'audio', /^FORM.{4}AIF[FC]/s],
  ['M4A', 'audio', /^.{4}ftypM4[AB]/s],
  ['AAC', 'audio', /^\xff[\xf1\xf9]/],
  ['MP3', 'audio', /^(ID3[\x02-\x04]|\xff[\xe2\xe3\xf2\xf3\xfa\xfb])/],
  ['NIST SPHERE', 'audio', /^NIST_1A/],
]
/* eslint-enable no-control-regex -- the signatures end here */

const SUPPORTED = new Set(['JPEG', 'PNG', 'WebP', 'TIFF', 'BMP', 'WAV', 'FLAC', 'MP3'])
const EXPECTED = { image: 'JPEG, PNG, WebP, TIFF or BMP', audio: 'WAV, FLAC or MP3' }

export function sniffFormat(bytes: Uint8Array): MediaFormat | undefined {
  const find = (content: Uint8Array) => {
    const start = Buffer.from(content.subarray(0, SNIFF_BYTES)).toString('latin1')
    return SIGNATURES.find(([, , signature]) => signature.test(start))
  }
  // Taggers also put ID3 tags before other kinds of audio.
  const tagged = find(skipTags(bytes))
  const found = tagged?.[1] === 'audio' ? tagged : find(bytes)
  return found && { name: found[0], kind: found[1], isSupported: SUPPORTED.has(found[0]) }
}

/** Returns the name of the format. Throws a MediaError unless it is a supported format of this kind. */
export function requireFormat(bytes: Uint8Array, kind: MediaKind): string {
  const format = sniffFormat(bytes)
  if (!format) throw new MediaError('NotMedia', `not a ${EXPECTED[kind]} file`)
  if (format.kind !== kind)
    throw new MediaError(
      'UnsupportedFormat',
      `${format.name} is ${format.kind}; the model takes ${EXPECTED[kind]}`,
    )
  if (!format.isSupported)
    throw new MediaError(
      'UnsupportedFormat',
      adviseByContent(bytes) ?? `${format.name} is not supported; convert it to ${EXPECTED[kind]}`,
    )
  return format.name
}
