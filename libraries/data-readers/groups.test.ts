import { join } from 'node:path'

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'

import { GROUPS_DIVIDED } from '#federation/wire/reports/released-messages.ts'
import { DatasetConfiguration } from './configuration.ts'
import { readDataset } from './dataset.ts'
import { createFolder } from './folders/testing/folder.ts'
import { splitByGroup } from './groups.ts'
import { divideTable, toSampleSet } from './table-set.ts'
import { aManifest } from './testing/models.ts'

const { TAIL, RANDOM } = HoldoutSplit
const TIME = { time: { column: 'day' } }
const WINDOW = { window: { rows: 2, order: 'RowsFirst' } }

/** The label is the patient's number. Later visits spell the id differently. */
function toVisits(patients: number, visits = 4): string[] {
  return Array.from({ length: patients * visits }, (_, at) => {
    const patient = Math.floor(at / visits)
    const visit = at % visits
    return `${visit < 2 ? 'zoe' : 'ZOE'}${patient},2026-01-0${visit + 1},${visit},${patient}`
  })
}

async function divide(lines: string[], settings: object, kind: HoldoutSplit = RANDOM, seed = 1) {
  const path = join(createFolder({ 'a.csv': `patient,day,x,y\n${lines.join('\n')}\n` }), 'a.csv')
  const given = { path, labelColumns: ['y'], featureColumns: ['x'], groupBy: ['patient'], ...settings }
  const data = await readDataset(DatasetConfiguration.parse(given))
  const manifest = aManifest({ input: [data.featureColumns.length], label: [1] })
  const split = { fraction: 0.2, kind, seed }
  const { training, heldOut, notes } = divideTable(data, manifest, split)
  const listPatients = (samples: Uint32Array) => new Set(Array.from(samples, (sample) => data.labels[sample]))
  return { trained: listPatients(training), held: listPatients(heldOut), notes, data, split }
}

describe('a Groups split', () => {
  it.each([{}, TIME, WINDOW, { ...TIME, ahead: 1 }])('holds out whole groups with %j', async (settings) => {
    const { trained, held, notes } = await divide(toVisits(20), { ...settings, splitsGroups: true })
    expect([trained.size, held.size, trained.isDisjointFrom(held), notes]).toEqual([16, 4, true, []])
  })

  it('depends on the seed, and not on the order of the rows', async () => {
    const draw = async (lines: string[], seed: number) =>
      (await divide(lines, { splitsGroups: true }, RANDOM, seed)).held
    expect(await draw(toVisits(20).toReversed(), 1)).toEqual(await draw(toVisits(20), 1))
    expect(await draw(toVisits(20), 2)).not.toEqual(await draw(toVisits(20), 1))
  })

  it('keeps the held-out groups out of the survey', async () => {
    const { data, split, trained } = await divide(toVisits(20), { splitsGroups: true })
    const summary = await toSampleSet(data).summarize(split, { minimum: 1, columns: 1, labels: 1 })
    const mean = [...trained].reduce((sum = 0, patient = 0) => sum + patient / 16, 0) as number
    expect(JSON.stringify(summary)).toContain(`"mean":${mean}`)
  })

  it('divides the only group of a node, and says so', async () => {
    const { trained, held, notes } = await divide(toVisits(1), { splitsGroups: true })
    expect([trained.size, held.size]).toEqual([1, 1])
    expect(notes).toEqual([expect.stringMatching(/both trained on and held out.*no other group/)])
  })

  it.each([
    { patients: 9, settings: { groupBy: undefined }, want: "check the data set's groupBy" },
    { patients: 9, settings: { reread: 'EachRound' }, want: 'already trained on' },
  ])('is rejected: $want', async ({ patients, settings, want }) => {
    await expect(divide(toVisits(patients), { ...settings, splitsGroups: true })).rejects.toThrow(want)
  })

  it.each([
    { sizes: [700, ...new Array<number>(10).fill(30)], wanted: 200, want: [210] },
    { sizes: [700, 290, 10], wanted: 200, want: [290, 300] },
    { sizes: [500, 200, 300], wanted: 50, want: [200] },
  ])('holds out $want samples for $wanted with any seed', ({ sizes, wanted, want }) => {
    const groups = Float64Array.from(sizes.flatMap((size, id) => new Array<number>(size).fill(id)))
    const counts = Array.from(
      { length: 20 },
      (_, seed) => splitByGroup(groups, wanted, seed, '').heldOut.length,
    )
    expect(new Set(counts)).toEqual(new Set(want))
  })

  it('gives each side a group, and misses the wanted number by less than one group', async () => {
    const sizes = fc.array(fc.integer({ min: 1, max: 9 }), { minLength: 2, maxLength: 20 })
    await fc.assert(
      fc.property(sizes, fc.nat(), fc.nat(), (all, wanted, seed) => {
        const groups = Float64Array.from(all.flatMap((size, id) => new Array<number>(size).fill(id)))
        const target = 1 + (wanted % (groups.length - 1))
        const { training, heldOut } = splitByGroup(groups, target, seed, '')
        expect(Math.min(training.length, heldOut.length)).toBeGreaterThan(0)
        expect(Math.abs(heldOut.length - target)).toBeLessThan(Math.max(...all))
      }),
    )
  })
})

it.each([
  { kind: TAIL, settings: {}, visits: 4, warns: true },
  { kind: RANDOM, settings: {}, visits: 4, warns: true },
  { kind: RANDOM, settings: TIME, visits: 4, warns: true },
  { kind: TAIL, settings: TIME, visits: 4, warns: false },
  { kind: TAIL, settings: WINDOW, visits: 8, warns: false },
  { kind: RANDOM, settings: {}, visits: 1, warns: false },
  { kind: RANDOM, settings: { groupBy: undefined }, visits: 4, warns: false },
])('warns about divided groups: $warns with $kind, $settings and $visits visits', async (given) => {
  const { notes } = await divide(toVisits(20, given.visits), given.settings, given.kind)
  expect(notes).toEqual(given.warns ? [expect.stringContaining(GROUPS_DIVIDED)] : [])
  expect(notes.join()).not.toMatch(/zoe|\d/i)
})
