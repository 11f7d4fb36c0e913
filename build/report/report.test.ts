import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterAll, describe, expect, it } from 'vitest'

import { formatRow, type Plot, report, Result, row } from './rows.ts'
import { renderMarkdown, type Page } from './page.ts'
import { ResultsFile, mergeResults } from './record.ts'
import { renderBarChart, lines } from './svg.ts'

const fast = row({ name: 'a <fast> kernel', value: 6, goal: 3 })
const heavy = row({ name: 'memory', value: 1.5, goal: 1.02, direction: 'atMost', note: 'spools | more' })
const unknown = row({ name: 'upload', value: null, goal: 2, note: 'the peer does not start' })
const where = { machine: 'm', versions: { node: '24' }, command: 'make bench', date: '2026-01-02' }
const result = { rows: [fast, heavy, unknown], plots: [], versions: { peer: '1' } }
const plot: Plot = {
  title: 'accuracy',
  x: 'rounds',
  y: 'share',
  lines: [
    {
      name: 'ours',
      points: [
        [1, 0.5],
        [2, 0.9],
      ],
    },
  ],
}

describe('result rows', () => {
  it.each([
    { given: fast, reached: true },
    { given: heavy, reached: false },
    { given: unknown, reached: false },
  ])('evaluates $given.name by the direction of its goal', ({ given, reached }) => {
    expect(given.reached).toBe(reached)
  })

  it('formats a row with its value, goal and verdict', () => {
    expect(formatRow(fast)).toBe('a <fast> kernel: 6× (goal ≥ 3×, reached)')
    expect(formatRow(unknown)).toBe('upload: not measured (goal ≥ 2×, NOT REACHED); the peer does not start')
  })
})

describe('benchmark results', () => {
  const folder = mkdtempSync(join(tmpdir(), 'tributary-result-'))
  afterAll(() => {
    rmSync(folder, { recursive: true })
  })

  it('writes the result to the --out file', () => {
    const out = join(folder, 'part.json')
    report({ rows: [heavy] }, ['--out', out])
    expect(Result.parse(JSON.parse(readFileSync(out, 'utf8'))).rows).toEqual([heavy])
  })

  it('rejects a result without rows', () => {
    expect(() => Result.parse({ rows: [] })).toThrow('rows')
  })
})

describe('results file', () => {
  const first = mergeResults(undefined, [{ name: 'one', result }], where)
  const second = mergeResults(first, [{ name: 'two', result: { ...result, rows: [fast] } }], where)

  it('replaces a remeasured part and keeps the other parts', () => {
    const third = mergeResults(second, [{ name: 'one', result: { ...result, rows: [heavy] } }], where)
    expect(third.parts.map(({ name, rows }) => [name, rows.map((one) => one.name)])).toEqual([
      ['one', ['memory']],
      ['two', ['a <fast> kernel']],
    ])
    expect(third.rows).toEqual([
      { name: 'memory', value: 1.5, goal: 1.02, reached: false },
      { name: 'a <fast> kernel', value: 6, goal: 3, reached: true },
    ])
    expect(third.versions).toEqual({ node: '24', peer: '1' })
  })

  it('records the machine of a part that was measured on a different machine', () => {
    const elsewhere = mergeResults(second, [{ name: 'two', result }], { ...where, machine: 'n' })
    expect(elsewhere.machine).toBe('m')
    expect(elsewhere.parts.map(({ machine }) => machine)).toEqual([undefined, 'n'])
    const all = ['one', 'two'].map((name) => ({ name, result }))
    expect(mergeResults(elsewhere, all, { ...where, machine: 'n' }).machine).toBe('n')
  })

  it('survives a JSON round trip', () => {
    expect(ResultsFile.parse(JSON.parse(JSON.stringify(second)))).toEqual(second)
  })
})

describe('Markdown page', () => {
  const recorded = mergeResults(undefined, [{ name: 'one', result }], where)
  const page: Page = {
    ...{ title: 'Speed', command: 'make speed', folder: 'speed', intro: 'Measured.' },
    parts: { one: { text: 'About one.' } },
  }

  it('shows all rows of a part and the reasons for missed goals', () => {
    const text = renderMarkdown(page, recorded)
    expect(text).toContain('| goals | 1 of 3 reached |')
    expect(text).toContain('About one.\n\n`make speed T=speed/one`, 2026-01-02\n')
    expect(text).toContain('| memory | 1.5× | ≤ 1.02×, **missed**: spools \\| more |')
    expect(text).toContain('| upload | not measured | ≥ 2×, **missed**: the peer does not start |')
  })

  it('shows only the headline rows, with the compared system, when a part defines headlines', () => {
    const headlines = { memory: ['peak memory', 'Flower'], unheard: ['x', 'y'] } as const
    const text = renderMarkdown({ ...page, parts: { one: { text: '', headlines } } }, recorded)
    expect(text).toContain('| peak memory | Flower | 1.5× | ≤ 1.02×, **missed** |')
    expect(text).toContain('1 of 3 goals reached: [all rows](speed/one.svg)')
    expect(text).not.toContain('kernel')
    expect(text).not.toContain('| x |')
  })
})

describe('SVG plots', () => {
  it('escapes XML characters in labels', () => {
    expect(renderBarChart('one', [fast])).toContain('a &lt;fast&gt; kernel')
  })

  it('draws better results right of the goal, worse results left of it, and no bar when unmeasured', () => {
    const starts = [fast, heavy, unknown].map(
      (one) => /<rect x="([0-9.]+)"/.exec(renderBarChart('one', [one]))?.[1],
    )
    const middle = /<line x1="([0-9.]+)"/.exec(renderBarChart('one', []))?.[1]
    expect(starts[0]).toBe(middle)
    expect(Number(starts[1])).toBeLessThan(Number(middle))
    expect(starts[2]).toBeUndefined()
  })

  it('draws later points further right and larger values higher', () => {
    const [, points = ''] = /points="([^"]+)"/.exec(lines(plot)) ?? []
    const [[x1, y1], [x2, y2]] = points.split(' ').map((pair) => pair.split(',').map(Number)) as [
      [number, number],
      [number, number],
    ]
    expect(x2).toBeGreaterThan(x1)
    expect(y2).toBeLessThan(y1)
  })
})
