// Integers from the pods' masked files to the group's sum.
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { Checksum } from '#federation/privacy/masking/integers.ts'
import { applyMasks, type Mask } from '#federation/privacy/masking/masks.ts'
import { toBytes } from '#util/typed-arrays.ts'
import { WRAPPED, writeSum } from './sum.ts'

const MAX = 2 ** 31 - 1
const MIN = -(2 ** 31)
const folder = await mkdtemp(join(tmpdir(), 'group-sum-'))
afterAll(async () => rm(folder, { recursive: true }))

const getMask = (member: number, sign: 1 | -1): Mask => ({ key: new Uint8Array(32).fill(member), sign })

async function sumMasked(updates: readonly ArrayLike<number>[], unmasked = updates.length) {
  const paths = updates.map((_, member) => join(folder, String(member)))
  const length = updates[0]!.length
  for (const [member, update] of updates.entries()) {
    const words = new Int32Array(length + 4)
    words.set(update)
    const checksum = new Checksum()
    checksum.push(words.subarray(0, length))
    words.set(checksum.getTrailer(40_000 + member), length)
    applyMasks(words, 0, [getMask(member, 1)])
    await writeFile(paths[member]!, toBytes(words))
  }
  const masks = Array.from({ length: unmasked }, (_, member) => getMask(member, -1))
  const target = join(folder, 'sum')
  const sum = await writeSum({ paths, masks, encoding: 'Int32', length, target })
  if (typeof sum === 'string') return sum
  return { weight: sum.weight, words: [...new Int32Array(Uint8Array.from(await readFile(target)).buffer)] }
}

describe('a masked sum of integers', () => {
  it.each([
    { name: 'words that a float32 would round', updates: [[2 ** 24 + 1], [2], [0]], want: [2 ** 24 + 3] },
    { name: 'words that are NaN as floats', updates: [[-1], [-1], [-1]], want: [-3] },
    {
      name: 'both limits',
      updates: [
        [MAX - 2, MIN + 2],
        [1, -1],
        [1, -1],
      ],
      want: [MAX, MIN],
    },
    { name: 'a partial sum out of range', updates: [[MAX], [MAX], [MIN]], want: [MAX - 1] },
    {
      name: 'large words in different places',
      updates: [
        [MAX, 0],
        [0, MAX],
        [0, 0],
      ],
      want: [MAX, MAX],
    },
  ])('is exact for $name, and has the total of the samples', async ({ updates, want }) => {
    expect(await sumMasked(updates)).toEqual({ weight: 120_003, words: want })
  })

  it.each([
    { name: 'above the limit by one', updates: [[MAX], [1], [0]] },
    { name: 'below the limit by one', updates: [[MIN], [-1], [0]] },
    { name: 'a multiple of 2^32', updates: [[MAX], [MAX], [2]] },
    {
      name: 'out of range in both directions',
      updates: [
        [MAX, MIN],
        [1, -1],
        [0, 0],
      ],
    },
  ])('is rejected if it is $name', async ({ updates }) => {
    expect(await sumMasked(updates)).toBe(WRAPPED)
  })

  it('is exact for the largest group and several slices', async () => {
    const update = Int32Array.from({ length: 70_000 }, (_, at) => (at % 2 === 0 ? 1 : -1) * at * 900)
    const sum = await sumMasked(Array.from({ length: 32 }, () => update))
    expect(typeof sum !== 'string' && sum.words.every((word, at) => word === 32 * update[at]!)).toBe(true)
  })

  it('does not mistake masks that remain for an overflow', async () => {
    expect(await sumMasked([[1], [2], [3]], 2)).toContain('the masks do not cancel')
  })
})
