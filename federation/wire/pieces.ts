// Messages that may be larger than gRPC takes at once travel in pieces, and count only when all of them have come.
import type { Piece } from './generated/tributary.ts'

const PIECE_BYTES = 256 * 1024

/** Of a joined message: enough for 50,000 nodes. A plan of this size still fits into a record on the hub's disk. */
export const MAXIMUM_JOINED_BYTES = 8 * 1024 * 1024

export function piecesOf(message: Uint8Array): Piece[] {
  const whole = Buffer.from(message.buffer, message.byteOffset, message.byteLength)
  const count = Math.max(1, Math.ceil(whole.byteLength / PIECE_BYTES))
  return Array.from({ length: count }, (_, index) => {
    const bytes = whole.subarray(index * PIECE_BYTES, (index + 1) * PIECE_BYTES)
    return { bytes, left: Math.max(0, whole.byteLength - (index + 1) * PIECE_BYTES) }
  })
}

/** Rejects when the message is too large, or when its end is missing. */
export async function joined(pieces: AsyncIterable<Piece>): Promise<Buffer> {
  const parts: Buffer[] = []
  let [bytes, left] = [0, 1]
  for await (const piece of pieces) {
    parts.push(piece.bytes)
    bytes += piece.bytes.byteLength
    left = piece.left
    if (bytes + left > MAXIMUM_JOINED_BYTES)
      throw new Error(`a message of ${bytes + left} bytes is too large: at most ${MAXIMUM_JOINED_BYTES}`)
  }
  if (left > 0) throw new Error(`the end of a message is missing: ${bytes} bytes came`)
  return Buffer.concat(parts)
}
