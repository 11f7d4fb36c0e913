// Answers one CoAP request (RFC 7252) for a block (RFC 7959) of an offered file. It keeps no state: a path names a
// digest, so a repeated request gets the same block. Only a request that names an offered digest gets a response that
// is larger than itself.
import { generate, type Option, type Packet, parse, type ParsedPacket } from 'coap-packet'

import { digestHex } from '#util/digest.ts'

import type { FindFile, OfferedFile } from './offer.ts'

/** A block has 2^(exponent + 4) bytes. The next exponent is reserved for TCP. */
const MAX_EXPONENT = 6
const MAX_TOKEN_BYTES = 8
const ETAG_BYTES = 8
const CONTENT_FORMATS = { bytes: 42, json: 50 }

const CODES = {
  empty: '0.00',
  get: '0.01',
  valid: '2.03',
  content: '2.05',
  badRequest: '4.00',
  badOption: '4.02',
  notFound: '4.04',
  methodNotAllowed: '4.05',
  notAcceptable: '4.06',
}

/** A server must reject a critical option that it does not implement. These are the ones that the parser names. */
const UNSUPPORTED = new Set<unknown>([
  'If-Match',
  'If-None-Match',
  'OSCORE',
  'Q-Block1',
  'Block1',
  'Q-Block2',
  'Proxy-Uri',
  'Proxy-Scheme',
  'OCF-Accept-Content-Format-Version',
  'OCF-Content-Format-Version',
])

/** @param messageId for the response to a non-confirmable request */
export function respondToCoap(datagram: Buffer, find: FindFile, messageId: number): Buffer | undefined {
  const request = parseRequest(datagram)
  if (!request) return undefined
  const { confirmable, token, code } = request
  if (code === CODES.empty || !code.startsWith('0.') || token.length > MAX_TOKEN_BYTES)
    return confirmable
      ? generate({ reset: true, code: CODES.empty, messageId: request.messageId })
      : undefined
  const header = confirmable ? { ack: true, messageId: request.messageId } : { messageId }
  return generate({ ...header, token, ...answer(request, find) })
}

function parseRequest(datagram: Buffer): ParsedPacket | undefined {
  try {
    const packet = parse(datagram)
    return packet.ack || packet.reset ? undefined : packet
  } catch {
    return undefined
  }
}

function answer(request: ParsedPacket, find: FindFile): Packet {
  if (request.code !== CODES.get) return { code: CODES.methodNotAllowed }
  // Critical options have odd numbers.
  if (request.options.some(({ name }) => UNSUPPORTED.has(name) || Number(name) % 2 === 1))
    return { code: CODES.badOption }
  const file = find(getValues(request, 'Uri-Path').join('/'))
  if (!file) return { code: CODES.notFound }
  const format = file.isJson ? CONTENT_FORMATS.json : CONTENT_FORMATS.bytes
  if (getValues(request, 'Accept').some((value) => decodeInteger(value) !== format))
    return { code: CODES.notAcceptable }
  return answerWithBlock(request, file, format)
}

function answerWithBlock(request: ParsedPacket, { digest, bytes }: OfferedFile, format: number): Packet {
  const [block = encodeInteger(MAX_EXPONENT), ...others] = getValues(request, 'Block2')
  if (block.length > 3 || others.length > 0) return { code: CODES.badOption }
  const number = decodeInteger(block) >> 4
  const exponent = decodeInteger(block) & 7
  const start = number * 2 ** (exponent + 4)
  const end = (number + 1) * 2 ** (exponent + 4)
  if (exponent > MAX_EXPONENT || start >= bytes.length) return { code: CODES.badRequest }
  const etag = Buffer.from(digestHex(digest), 'hex').subarray(0, ETAG_BYTES)
  const options: Option[] = [{ name: 'ETag', value: etag }]
  if (number === 0 && getValues(request, 'ETag').some((value) => value.equals(etag)))
    return { code: CODES.valid, options }
  options.push(
    { name: 'Content-Format', value: encodeInteger(format) },
    { name: 'Block2', value: encodeInteger((number << 4) | (end < bytes.length ? 8 : 0) | exponent) },
  )
  if (number === 0 || getValues(request, 'Size2').length > 0)
    options.push({ name: 'Size2', value: encodeInteger(bytes.length) })
  return { code: CODES.content, options, payload: Buffer.from(bytes.subarray(start, end)) }
}

function getValues({ options }: ParsedPacket, wanted: string): Buffer[] {
  return options.filter(({ name }) => name === wanted).map(({ value }) => value)
}

function decodeInteger(bytes: Buffer): number {
  return bytes.reduce((value, byte) => value * 256 + byte, 0)
}

/** Big-endian, without leading zeros. */
function encodeInteger(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32BE(value)
  return bytes.subarray(Math.clz32(value) >> 3)
}
