// Splits messages that may exceed the gRPC size limit into pieces, and reassembles them.
import type { Piece } from './generated/tributary.ts'

const PIECE_BYTES = 256 * 1024

/** Enough for 50,000 nodes. A plan of this size still fits in a record on the hub's disk. */
export const MAX_JOINED_BYTES = 8 * 1024 * 1024

export function splitIntoPieces(message: Uint8Array): Piece[] {
  const whole = Buffer.from(message.buffer, message.byteOffset, message.byteLength)
  const count = Math.max(1, Math.ceil(whole.byteLength / PIECE_BYTES))
  return Array.from({ length: count }, (_, index) => {
    const bytes = whole.subarray(index * PIECE_BYTES, (index + 1) * PIECE_BYTES)
    return { bytes, left: Math.max(0, whole.byteLength - (index + 1) * PIECE_BYTES) }
  })
}

/** Reassembles a message. Rejects if it is too large or incomplete. */
export async function joinPieces(pieces: AsyncIterable<Piece>): Promise<Buffer> {
  const parts: Buffer[] = []
  let bytes = 0
  let left = 1
  for await (const piece of pieces) {
    parts.push(piece.bytes)
    bytes += piece.bytes.byteLength
    left = piece.left
    if (bytes + left > MAX_JOINED_BYTES)
      throw new Error(`a message of ${bytes + left} bytes is too large: at most ${MAX_JOINED_BYTES}`)
  }
  if (left > 0) throw new Error(`the message is incomplete: received ${bytes} bytes`)
  return Buffer.concat(parts)
}
