// Derives all randomness of one DP-SGD run from a secret. Sampling amplifies privacy only against those who cannot
// predict the batches, so the campaign's seed, which the hub knows, has no part in it.
import { createCipheriv, createHmac } from 'node:crypto'

import { takeNoisyMean } from '#federation/privacy/noise.ts'
import type { PrivateSteps } from '#training/index.ts'

const BUFFERED_WORDS = 256

export function createSecretSteps(secret: Uint8Array, steps: number): PrivateSteps {
  const nextUniform = createUniforms(openStream(secret, 'batches'))
  let step = 0
  return {
    steps,
    sampleBatch(count, rate) {
      // The gaps between independently sampled rows are geometric, so a step costs its batch and not the data set.
      const nextGap = (): number => Math.floor(Math.log(nextUniform()) / Math.log1p(-rate))
      const rows: number[] = []
      for (let row = nextGap(); row < count; row += 1 + nextGap()) rows.push(row)
      return Uint32Array.from(rows)
    },
    takeNoisyMean(sum, scale, kernels) {
      step += 1
      const options = { ...scale, key: secret, purpose: `step ${step}`, dimension: sum.values.length }
      takeNoisyMean(sum, options, kernels)
    },
    fillRandom: openStream(secret, 'augmentation'),
  }
}

/** AES-256 in counter mode, under a key of its own for each purpose. */
function openStream(secret: Uint8Array, purpose: string): (words: Uint32Array) => void {
  const key = createHmac('sha256', secret).update(`tributary dp-sgd v1\n${purpose}`).digest()
  const cipher = createCipheriv('aes-256-ctr', key, Buffer.alloc(16))
  return (words) => {
    const bytes = new Uint8Array(words.buffer, words.byteOffset, words.byteLength)
    bytes.set(cipher.update(bytes.fill(0)))
  }
}

/** Returns numbers in (0, 1) with 52 random bits. */
function createUniforms(fill: (words: Uint32Array) => void): () => number {
  const words = new Uint32Array(BUFFERED_WORDS)
  let used = words.length
  return () => {
    if (used === words.length) {
      fill(words)
      used = 0
    }
    const [high = 0, low = 0] = words.subarray(used, (used += 2))
    return (high * 2 ** 20 + (low >>> 12) + 0.5) * 2 ** -52
  }
}
