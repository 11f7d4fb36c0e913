// Expands 256-bit keys into masks and adds them modulo 2^32. The generator is ChaCha20, which is fast without AES
// instructions and can start anywhere, so the result does not depend on how a vector is sliced.
import { createCipheriv } from 'node:crypto'

import { createAgreement, deriveKey, fromText } from './keys.ts'
import type { Member } from './messages.ts'

export interface Mask {
  readonly key: Uint8Array
  readonly sign: 1 | -1
}

const BLOCK_WORDS = 16
/** 64 KiB: the words and one mask stay in the processor's cache. */
const CHUNK_WORDS = 16_384
const ZEROS = new Uint8Array(4 * CHUNK_WORDS)
const NO_MASK = new Int32Array(CHUNK_WORDS)

/** Adds the masks to `words`, which begin at index `start` of the whole vector. */
export function applyMasks(words: Int32Array, start: number, masks: readonly Mask[]): void {
  for (const sign of [1, -1]) {
    const streams = masks.filter((mask) => mask.sign === sign).map(({ key }) => openStream(key, start))
    for (let first = 0; first < streams.length; first += 4) {
      for (let at = 0; at < words.length; at += CHUNK_WORDS) {
        const chunk = words.subarray(at, at + CHUNK_WORDS)
        const next = (index: number) => streams[first + index]?.(chunk.length) ?? NO_MASK
        const four = [next(0), next(1), next(2), next(3)] as const
        addFour(chunk, sign, four)
        four.forEach(release)
      }
    }
  }
}

/** A cipher allocates its output. Freed at once, that memory is reused while it is still in the processor's cache. */
function release(mask: Int32Array): void {
  if (mask !== NO_MASK && mask.length === CHUNK_WORDS) (mask.buffer as ArrayBuffer).transfer(0)
}

/** Without `| 0`, V8 computes in floating point once a sum has overflowed, which is several times slower. */
export function addWords(sum: Int32Array, words: Int32Array): void {
  const { length } = sum
  for (let i = 0; i < length; i++) sum[i] = ((sum[i] as number) + (words[i] as number)) | 0
}

/** One pass for four masks saves most loads and stores of the sum. */
function addFour(
  sum: Int32Array,
  sign: number,
  masks: readonly [Int32Array, Int32Array, Int32Array, Int32Array],
): void {
  const [a, b, c, d] = masks
  const { length } = sum
  for (let i = 0; i < length; i++) {
    const total = ((a[i] as number) + (b[i] as number) + (c[i] as number) + (d[i] as number)) | 0
    sum[i] = ((sum[i] as number) + Math.imul(sign, total)) | 0
  }
}

export function getSelfMask(groupId: string, seed: string): Mask {
  return { key: deriveKey(fromText(seed), ['self mask', groupId]), sign: 1 }
}

/** The masks that `node` adds for its peers. Each peer adds the same mask with the other sign. */
export function getPairMasks(
  groupId: string,
  { node, maskSecret }: { readonly node: string; readonly maskSecret: string },
  peers: readonly Member[],
): Mask[] {
  const agree = createAgreement(maskSecret)
  return peers.map((peer) => ({
    key: deriveKey(agree(peer.keys.maskKey), ['pair mask', groupId, ...[node, peer.node].sort()]),
    sign: node < peer.node ? 1 : -1,
  }))
}

function openStream(key: Uint8Array, start: number): (words: number) => Int32Array {
  // OpenSSL's IV is the block counter followed by the nonce. The nonce is zero, because a key has one use.
  const iv = Buffer.alloc(16)
  iv.writeUInt32LE(Math.floor(start / BLOCK_WORDS))
  const cipher = createCipheriv('chacha20', key, iv)
  cipher.update(ZEROS.subarray(0, 4 * (start % BLOCK_WORDS)))
  return (words) => {
    const { buffer, byteOffset } = cipher.update(ZEROS.subarray(0, 4 * words))
    return new Int32Array(buffer, byteOffset, words)
  }
}
