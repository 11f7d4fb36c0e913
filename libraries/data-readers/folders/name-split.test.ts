import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'

import { hashText } from './hash.ts'
import { addTrained, splitByName } from './name-split.ts'

const { TAIL, RANDOM, STRATIFIED } = HoldoutSplit
const NONE: Float64Array = new Float64Array()

interface File {
  readonly name: number
  readonly content: number
  readonly label: number
}

const toHashed = (files: readonly File[]) => ({
  names: Float64Array.from(files, ({ name }) => hashText(`${name}.jpg`)),
  contents: Float64Array.from(files, ({ content }) => hashText(`content ${content}`)),
  classes: Float32Array.from(files, ({ label }) => label),
})

function createFiles(sizes: readonly number[]): File[] {
  const labels = sizes.flatMap((size, label) => new Array<number>(size).fill(label))
  return labels.map((label, name) => ({ name, content: name, label }))
}

function holdOut(files: readonly File[], kind: HoldoutSplit, seed = 1): File[] {
  const { heldOut } = splitByName(toHashed(files), { kind, seed, fraction: 0.2 }, NONE)
  return files.filter((_, index) => heldOut.includes(index))
}

const countLabel = (files: readonly File[], wanted: number) =>
  files.filter(({ label }) => label === wanted).length

describe('a split by name', () => {
  it('keeps its hash, on which the held-out files of earlier campaigns depend', () => {
    expect([hashText('a'), hashText('revenge')]).toEqual([7929297801672961, 4051478007546757])
  })

  it('holds out about the share of each class, one of a small class, and never all', () => {
    const held = holdOut(createFiles([2000, 500, 3, 3, 3, 1, 1, 1, 1, 1, 1]), TAIL)
    expect(countLabel(held, 0) / 2000).toBeCloseTo(0.2, 1)
    expect(countLabel(held, 1) / 500).toBeCloseTo(0.2, 1)
    for (const label of [2, 3, 4]) expect([1, 2]).toContain(countLabel(held, label))
    expect(held.filter(({ label }) => label > 4)).toEqual([])
  })

  it('leaves files where they were when others are added, with any seed and no record', () => {
    const all = createFiles([300, 300])
    const isOld = ({ name }: File) => name % 3 === 0
    expect(holdOut(all, TAIL, 2).filter(isOld)).toEqual(holdOut(all.filter(isOld), TAIL))
  })

  it('draws exact shares with the seed', () => {
    const files = createFiles([100, 10])
    expect(holdOut(files, RANDOM)).toHaveLength(22)
    expect(holdOut(files, RANDOM, 2)).not.toEqual(holdOut(files, RANDOM))
    expect([0, 1].map((label) => countLabel(holdOut(files, STRATIFIED), label))).toEqual([20, 2])
  })

  it('never holds out a name or content that is or was trained on, however the files change', async () => {
    const file = fc.record({ name: fc.nat(40), content: fc.nat(40), label: fc.nat(2) })
    const rounds = fc.array(fc.uniqueArray(file, { minLength: 2, selector: ({ name }) => name }), {
      minLength: 2,
    })
    const property = fc.property(rounds, fc.constantFrom(TAIL, RANDOM, STRATIFIED), (lists, kind) => {
      let trained = NONE
      const seen = new Set<string>()
      const getKeys = ({ name, content }: File) => [`name ${name}`, `content ${content}`]
      for (const files of lists) {
        const { training, heldOut } = splitByName(toHashed(files), { kind, seed: 1, fraction: 0.3 }, trained)
        const pick = (indices: Uint32Array) =>
          files.filter((_, index) => indices.includes(index)).flatMap(getKeys)
        for (const key of pick(training)) seen.add(key)
        expect(pick(heldOut).filter((key) => seen.has(key))).toEqual([])
        expect([training.length > 0, training.length + heldOut.length]).toEqual([true, files.length])
        trained = addTrained(trained, toHashed(files), training)
      }
    })
    await fc.assert(property)
  })
})
