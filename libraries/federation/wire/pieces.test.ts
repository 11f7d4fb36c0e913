import { expect, it } from 'vitest'
import { Piece } from './generated/tributary.ts'
import { joinPieces, MAX_JOINED_BYTES, splitIntoPieces } from './pieces.ts'

const KIB = 1024

async function* toStream(pieces: readonly Piece[]): AsyncGenerator<Piece> {
  yield* pieces
}

it.each([
  { bytes: 0, pieces: 1 },
  { bytes: 1, pieces: 1 },
  { bytes: 256 * KIB, pieces: 1 },
  { bytes: 256 * KIB + 1, pieces: 2 },
  { bytes: 3_000 * KIB, pieces: 12 },
])('splits a message of $bytes bytes into $pieces pieces and reassembles it', async ({ bytes, pieces }) => {
  const message = Buffer.from(Uint8Array.from({ length: bytes }, (_, index) => index % 251))
  const sent = splitIntoPieces(message)
  expect(sent).toHaveLength(pieces)
  for (const piece of sent) expect(Piece.encode(piece).finish().byteLength).toBeLessThan(257 * KIB)
  expect((await joinPieces(toStream(sent))).equals(message)).toBe(true)
})

it.each([
  { what: 'whose last piece is missing', sent: splitIntoPieces(Buffer.alloc(600 * KIB)).slice(0, -1) },
  { what: 'with no pieces', sent: [] },
])('rejects an invalid message ($what)', async ({ sent }) => {
  await expect(joinPieces(toStream(sent))).rejects.toThrow('the message is incomplete')
})

it('rejects an oversized message as soon as its first piece arrives', async () => {
  const first = { bytes: Buffer.alloc(10), left: MAX_JOINED_BYTES }
  const taken: number[] = []
  const pieces = async function* (): AsyncGenerator<Piece> {
    for (const piece of [first, first]) {
      taken.push(piece.left)
      yield await Promise.resolve(piece)
    }
  }
  await expect(joinPieces(pieces())).rejects.toThrow('8388618 bytes is too large: at most 8388608')
  expect(taken).toHaveLength(1)
})
