// The file in which a training pod hands a node's personal parameters over to the agent:
//   header length (uint32, little-endian) | header (JSON, padded to 4 bytes) | values (float32, little-endian)
// A file is named <round>-<previous round>.personal, and holds the parameters from its round until the next file's.
import * as z from 'zod'

import { computeDigest } from '#util/digest.ts'
import { describeNewerFormat } from '#util/files/format-version.ts'
import { listDirectory } from '#util/files/records.ts'
import { elementCount, findNonFinite, TrainingManifest } from '#training/manifest.ts'

const FILE_NAME = /^(\d{1,9})-(\d{1,9})\.personal$/
const WORD = 4
export const MAX_HEADER_BYTES = 4 * 1024 * 1024

const name = z.string().min(1).max(1024)

const Header = z.object({
  formatVersion: z.literal(1),
  /** The UID that the model's versions are signed for. */
  modelUid: z.string().max(64),
  /** The campaign's UID and the round. A signed version manifest maps them to the version's digest. */
  campaign: z.string().max(64),
  round: z.int().min(1),
  /** Set in the agent's copy: the digest of the version that the copy is stored with. */
  versionDigest: z.string().max(71).optional(),
  /** In the order of the values. An `optional` tensor may be absent from the version, because only the loss uses it. */
  tensors: z.array(
    z.object({ name, shape: z.array(z.int().min(0)).max(8), optional: z.boolean().optional() }),
  ),
  /** Weights whose adapter is among `tensors`. The version has these weights without the adapter. */
  adapted: TrainingManifest.shape.adapted.unwrap(),
  valuesDigest: z.string().max(71),
})
export type PersonalLayout = Pick<z.infer<typeof Header>, 'tensors' | 'adapted'>

export interface PersonalParameters extends Omit<z.infer<typeof Header>, 'formatVersion' | 'valuesDigest'> {
  readonly values: Float32Array
}

export interface PersonalFile {
  readonly name: string
  readonly round: number
  /** The round of the file that the pod wrote before; 0: none. It reveals whether files in between were deleted. */
  readonly previous: number
}

export function formatPersonalFileName({ round, previous }: Omit<PersonalFile, 'name'>): string {
  return `${round}-${previous}.personal`
}

/** Lists the files from the newest round to the oldest. */
export async function listPersonalFiles(dir: string): Promise<PersonalFile[]> {
  const files = (await listDirectory(dir)).flatMap((entry) => {
    const match = FILE_NAME.exec(entry)
    return match ? [{ name: entry, round: Number(match[1]), previous: Number(match[2]) }] : []
  })
  return files.sort((a, b) => b.round - a.round)
}

export function encodePersonalFile({ values, ...fields }: PersonalParameters): Buffer {
  const bytes = new Uint8Array(values.buffer, values.byteOffset, values.byteLength)
  const json = Buffer.from(
    JSON.stringify({ formatVersion: 1, ...fields, valuesDigest: computeDigest(bytes) }),
  )
  const head = Buffer.alloc(WORD + Math.ceil(json.length / WORD) * WORD, ' ')
  head.writeUInt32LE(head.length - WORD)
  json.copy(head, WORD)
  return Buffer.concat([head, bytes])
}

/** Throws unless the file is complete and its values are finite. Messages never quote a value. */
export function decodePersonalFile(file: Buffer): PersonalParameters {
  const start = file.length < WORD ? Infinity : WORD + file.readUInt32LE()
  if (start > Math.min(file.length, MAX_HEADER_BYTES)) throw new Error('the header is damaged')
  const { formatVersion: _version, valuesDigest, ...header } = parseHeader(file.toString('utf8', WORD, start))
  const bytes = file.subarray(start)
  const count = header.tensors.reduce((sum, { shape }) => sum + elementCount(shape), 0)
  if (bytes.length !== count * WORD)
    throw new Error(`the values have ${bytes.length} bytes, but the tensors need ${count * WORD}`)
  if (computeDigest(bytes) !== valuesDigest) throw new Error('the values do not match their digest')
  const { buffer, byteOffset } = bytes.byteOffset % WORD === 0 ? bytes : new Uint8Array(bytes)
  const values = new Float32Array(buffer, byteOffset, count)
  const at = findNonFinite(values)
  if (at >= 0) throw new Error(`value ${at} is not finite`)
  return { ...header, values }
}

function parseHeader(text: string): z.infer<typeof Header> {
  let json: unknown
  try {
    json = JSON.parse(text)
  } catch {
    throw new Error('the header is damaged')
  }
  const newer = z.object({ formatVersion: z.int().min(2) }).safeParse(json)
  if (newer.success) throw new Error(describeNewerFormat(newer.data.formatVersion))
  const header = Header.safeParse(json)
  if (!header.success) throw new Error('the header is damaged')
  return header.data
}
