// Tests the data set's columns and stepSeconds.
import { describe, expect, it } from 'vitest'

import { raiseFloor } from '#federation/statistics/held-floor.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { FORMATS } from './formats/testing/files.ts'
import { applySplit } from './sample-set.ts'
import { divideTable, toSampleSet } from './table-set.ts'
import { aManifest } from './testing/models.ts'
import { readSamples } from './testing/read-file.ts'

const time = { column: 't', format: 'Seconds' }
const longForm = { tagColumn: 'tag', valueColumn: 'value' }
const MANIFEST = aManifest({ input: [1], label: [1] })
const TAIL = { fraction: 0.2, kind: HoldoutSplit.TAIL, seed: 1 }
const csv = (lines: string): string => `${lines.replaceAll(' ', '\n')}\n`
const repeat = (length: number, toLine: (row: number) => string): string =>
  Array.from({ length }, (_, row) => toLine(row)).join(' ')
const hold = (carryForwardSeconds: number, others = {}) => [{ name: '*', carryForwardSeconds, ...others }]

describe('bad readings', () => {
  it.each(Object.entries(FORMATS))('skip their samples in %s, and are counted', async (_, write) => {
    const cells = {
      a: ['1', 'INF', 'NAN', 'unavailable', '-9999', '0.8', '0.7', '2'],
      y: [1, 2, 3, 4, 5, 6, 7, 999],
    }
    const columns = [
      { name: 'a', validRange: { minimum: 0.8 } },
      { name: 'y', validRange: { maximum: 10 } },
    ]
    const read = await readSamples((path) => write(path, cells), { columns, missing: ['unavailable', -9999] })
    expect(read).toMatchObject({ y: [1, 6], skipped: { missingValue: 5, noLabel: 1 } })
    expect(read.notes).toContain(
      'missing or infinite: 4 in "a"\nreadings outside validRange: 1 in "a", 1 in label "y"',
    )
  })

  it.each(['INF', '-inf', 'Infinity', '-1.#IND00', '-nan'])(
    '%s is a missing value that the model can fill',
    async (cell) => {
      expect((await readSamples(csv(`a,y 1,1 ${cell},2`), { optionalColumns: ['a'] })).x).toEqual([1, NaN])
      await expect(readSamples(csv(`a,y 1,1 ${cell},2`), { columns: [{ name: 'y' }] })).rejects.toThrow(
        'line 3, column "a"',
      )
    },
  )

  it('applies a rule only to its own column or array', async () => {
    const settings = {
      featureColumns: ['a', 'a.1', 'A', 'v'],
      columns: ['a', 'v'].map((name) => ({ name, validRange: { maximum: 1 } })),
    }
    const lines = [0, 5].map((y) => JSON.stringify({ a: 1, 'a.1': 9, A: 9, v: [0, y], y }))
    expect((await readSamples(lines.join('\n'), settings)).y).toEqual([0])
  })

  it('reports a listed column that the model does not use', async () => {
    expect((await readSamples(csv('a,y 1,1'), { columns: [{ name: 'aa' }] })).notes).toContain(
      'list "aa", which',
    )
  })
})

describe('held values', () => {
  const LOG = csv('t,a,y 0,5,0 10,,1 20,NAN,2 30,,3 40,6,4 70,,5 71,,6')
  it.each([
    { whenMissing: 'Skip', x: [5, 5, 6, 6], y: [0, 1, 4, 5] },
    { whenMissing: 'Hold', x: [5, 5, 5, 5, 6, 6], y: [0, 1, 2, 3, 4, 5] },
  ])('last up to their age, with whenMissing $whenMissing', async ({ whenMissing, x, y }) => {
    expect(await readSamples(LOG, { time, columns: hold(30, { whenMissing }) })).toMatchObject({ x, y })
  })

  it('end at a null in JSON, but not at an absent field', async () => {
    const lines = [1, undefined, null, undefined].map((a, t) => ({ t, a, y: t }))
    expect((await readSamples(JSON.stringify(lines), { time, columns: hold(9) })).y).toEqual([0, 1])
  })

  it('report a label that moves the split far', async () => {
    const { data } = await readSamples(csv(`t,a,y ${repeat(100, (t) => `${t},${t},${t > 30 ? '' : t}`)}`), {
      time,
      columns: hold(99),
    })
    expect(divideTable(data, MANIFEST, TAIL).notes.join()).toContain('70 samples are held out instead of 20')
  })

  it('stay within their group', async () => {
    const log = csv('t,g,a,y 0,m,1,1 1,n,,2 2,m,,3')
    expect((await readSamples(log, { time, groupBy: ['g'], columns: hold(9) })).y).toEqual([1, 3])
  })

  it.each([
    { fillSteps: undefined, x: [1, 1, 1, 0, 0], y: [7, 7, 7, 7, 8] },
    { fillSteps: false, x: [1, 0, 0], y: [7, 7, 8] },
  ])('fill silent steps unless fillSteps is false ($fillSteps)', async ({ fillSteps, x, y }) => {
    const log = csv('t,tag,value 1,a,on 35,a,off 2,y,7 41,y,8')
    expect(
      await readSamples(log, { time, longForm, stepSeconds: 10, fillSteps, columns: hold(99) }),
    ).toMatchObject({ x, y })
  })

  it('reject a file that would generate too many rows', async () => {
    const settings = { time, stepSeconds: 0.001, columns: hold(31_536_000) }
    await expect(readSamples(csv('t,a,y 0,1,1 30000000,1,1'), settings)).rejects.toThrow(
      'more than 5000000 of its steps have no reading; raise stepSeconds',
    )
  })

  it('keep a label on one side of the split', async () => {
    const group = (name: string, period: number) =>
      repeat(100, (t) => `${t},${name},${t},${t % period === 0 ? period * 1000 + t : ''}`)
    const { data } = await readSamples(csv(`t,g,a,y ${group('m', 7)} ${group('n', 13)}`), {
      time,
      groupBy: ['g'],
      columns: hold(99),
    })
    const division = divideTable(data, MANIFEST, TAIL)
    const { training, heldOut } = applySplit(division.source, division)
    expect(heldOut.count).toBeGreaterThanOrEqual(40)
    expect([...new Set(training.labels).intersection(new Set(heldOut.labels))]).toEqual([])
    expect(division.notes.join()).toContain(`${200 - training.count - heldOut.count} samples are not used`)
    expect(raiseFloor(10, heldOut)).toBeGreaterThan(heldOut.count)
    expect(() => divideTable(data, MANIFEST, { ...TAIL, kind: HoldoutSplit.RANDOM })).toThrow('held labels')
  })

  it.each([
    [
      'a label with few readings',
      (t: number) => `${t},${t},${t % 100 ? '' : t},${t}`,
      { samples: 0, columns: [] },
    ],
    [
      'an input with few readings',
      (t: number) => `${t},${t % 100 ? '' : 1234},${t},${t}`,
      { columns: [{ mean: 0, sparse: { magnitude: 1000 } }, { mean: 199.5 }] },
    ],
    [
      'a reading that is held long',
      (t: number) => `${t},${t > 30 ? '' : t},${t},${t}`,
      { columns: [{ coarse: true }, { mean: 199.5 }] },
    ],
    [
      'a typical reading that fills nearly all rows',
      (t: number) => `${t},${t > 15 ? '' : (t + 7) % 15},${t},${t}`,
      { columns: [{ sparse: { magnitude: 10 } }, {}] },
    ],
  ])('do not let the survey reveal %s', async (_, toLine, expected) => {
    const { data } = await readSamples(csv(`t,a,y,b ${repeat(500, toLine)}`), {
      time,
      featureColumns: ['a', 'b'],
      columns: hold(999),
    })
    expect(await toSampleSet(data).summarize(TAIL, { minimum: 10, columns: 2 })).toMatchObject(expected)
  })

  it('do not count in a Statistics task', async () => {
    const read = await readSamples(LOG, {
      time,
      columns: hold(99),
      otherCategory: true,
      optionalColumns: ['a'],
    })
    expect(read.x.filter(Number.isFinite)).toEqual([5, 6])
  })
})

describe('steps', () => {
  it.each([
    [undefined, [3, 9]],
    ['Minimum', [1, 9]],
    ['Maximum', [6, 9]],
    ['Sum', [9, 9]],
    ['Last', [2, 9]],
    ['Count', [3, 1]],
  ])(
    'reduce unsorted rows with aggregate %s, which classes take only if it is a minimum or maximum',
    async (aggregate, x) => {
      const settings = {
        time,
        stepSeconds: 10,
        labelClasses: ['ok', 'worn'],
        columns: [{ name: '*', aggregate }],
      }
      expect(await readSamples(csv('t,a,y 9,2,worn 0,1,ok 3,INF, 5,6,ok 10,9,ok'), settings)).toMatchObject({
        x,
        y: [Number(aggregate !== 'Minimum'), 0],
      })
    },
  )

  it('count the events of a log without values, also as 0', async () => {
    const settings = {
      time,
      longForm: { tagColumn: 'tag' },
      stepSeconds: 10,
      columns: [{ name: '*', aggregate: 'Count' }],
    }
    expect(await readSamples(csv('t,tag 1,a 1,a 2,y 3,other 25,y'), settings)).toMatchObject({
      x: [2, 0, 0],
      y: [1, 0, 1],
    })
  })

  it('do not let generated zeros pass a floor', async () => {
    const { data } = await readSamples(csv('t,a,y 0,1,1 999,1,1'), {
      time,
      stepSeconds: 1,
      columns: [{ name: '*', aggregate: 'Count' }],
    })
    expect(await toSampleSet(data).summarize(TAIL, { minimum: 10, columns: 1 })).toMatchObject({ samples: 0 })
  })

  it('count 0 only up to carryForwardSeconds into a silence', async () => {
    const settings = { time, stepSeconds: 10, columns: hold(20, { aggregate: 'Count' }) }
    expect((await readSamples(csv('t,a,y 0,1,1 999,1,1'), settings)).y).toEqual([1, 0, 0, 1])
  })

  it('do not average numbers that the loss takes for classes', async () => {
    const { data } = await readSamples(csv('t,a,y 0,1,0 1,1,2 10,1,0'), { time, stepSeconds: 10 })
    expect(() => divideTable(data, aManifest({ input: [1], label: [], classes: 3 }), TAIL)).toThrow(
      'would average its classes',
    )
  })

  it('reject the mean of classes', async () => {
    const settings = {
      time,
      stepSeconds: 10,
      labelClasses: ['ok', 'worn'],
      columns: [{ name: 'y', aggregate: 'Mean' }],
    }
    await expect(readSamples(csv('t,a,y 0,1,ok'), settings)).rejects.toThrow('column "y" holds classes')
  })
})

describe('units', () => {
  const columns = [
    { name: 'a', unit: 'W' },
    { name: 'y', unit: 'kW' },
  ]
  it.each([
    ['wide', 't,a,y\n0,1.5 W,2kW\n1,3,4 kW\n', {}],
    ['long', 't,tag,value\n0,a,1.5 W\n0,y,2kW\n1,a,3\n1,y,4 kW\n', { longForm }],
  ])('are removed in %s form, where another unit is an error', async (_, log, form) => {
    expect(await readSamples(log, { time, columns, ...form })).toMatchObject({ x: [1.5, 3], y: [2, 4] })
    await expect(readSamples(log.replace(' W', ' kW'), { time, columns, ...form })).rejects.toThrow(
      'declare a unit',
    )
  })
})

describe('a Rows guarantee', () => {
  const divide = async (settings: object) => {
    const { data } = await readSamples(csv(`t,a,y ${repeat(20, (t) => `${t},${t},1`)}`), {
      time,
      protectedUnit: {},
      ...settings,
    })
    return divideTable(data, MANIFEST, { ...TAIL, protectedUnit: {} })
  }
  it('allows rules for single rows', async () => {
    expect((await divide({ columns: [{ name: 'a', validRange: { maximum: 9 } }] })).source.count).toBe(10)
  })
  it.each([{ stepSeconds: 2 }, { columns: hold(5) }])('rejects %j', async (settings) => {
    await expect(divide(settings)).rejects.toThrow('link its rows')
  })
})
