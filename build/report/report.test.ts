import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterAll, describe, expect, it } from 'vitest'

import { formatRow, type Plot, report, Result, type Row, row } from './rows.ts'
import { renderMarkdown, type Page } from './page.ts'
import { ResultsFile, mergeResults } from './record.ts'
import { renderLineChart } from './svg.ts'

const fast = row({ name: 'a <fast> kernel', value: 6, goal: 3 })
const heavy = row({ name: 'memory', value: 1.5, goal: 1.02, direction: 'atMost', note: 'spools | more' })
const unknown = row({ name: 'upload', value: null, goal: 2, note: 'the peer does not start' })
const environment = { machine: 'm', versions: { node: '24' }, command: 'make bench', date: '2026-01-02' }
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
  ])('checks a row against its upper or lower bound: $given.name', ({ given, reached }) => {
    expect(given.reached).toBe(reached)
  })

  it('formats a row with its value, goal and verdict', () => {
    expect(formatRow(fast)).toBe('a <fast> kernel: 6× (goal ≥ 3×, reached)')
    expect(formatRow(unknown)).toBe('upload: not measured (goal ≥ 2×, NOT REACHED); the peer does not start')
  })
})

describe('benchmark results', () => {
  const dir = mkdtempSync(join(tmpdir(), 'tributary-result-'))
  afterAll(() => {
    rmSync(dir, { recursive: true })
  })

  it('writes the result to the --out file', () => {
    const out = join(dir, 'part.json')
    report({ rows: [heavy] }, ['--out', out])
    expect(Result.parse(JSON.parse(readFileSync(out, 'utf8'))).rows).toEqual([heavy])
  })

  it('rejects a result without rows', () => {
    expect(() => Result.parse({ rows: [] })).toThrow('rows')
  })
})

describe('results file', () => {
  const first = mergeResults(undefined, [{ name: 'one', result }], environment)
  const second = mergeResults(first, [{ name: 'two', result: { ...result, rows: [fast] } }], environment)

  it('replaces only the results of the benchmark that was rerun', () => {
    const third = mergeResults(second, [{ name: 'one', result: { ...result, rows: [heavy] } }], environment)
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

  it('records which machine ran a benchmark if the other benchmarks ran on a different machine', () => {
    const elsewhere = mergeResults(second, [{ name: 'two', result }], { ...environment, machine: 'n' })
    expect(elsewhere.machine).toBe('m')
    expect(elsewhere.parts.map(({ machine }) => machine)).toEqual([undefined, 'n'])
    const all = ['one', 'two'].map((name) => ({ name, result }))
    expect(mergeResults(elsewhere, all, { ...environment, machine: 'n' }).machine).toBe('n')
  })

  it('survives a JSON round trip', () => {
    expect(ResultsFile.parse(JSON.parse(JSON.stringify(second)))).toEqual(second)
  })
})

describe('Markdown page', () => {
  const recorded = mergeResults(undefined, [{ name: 'one', result }], environment)
  const page: Page = {
    title: 'Speed',
    command: 'make speed',
    folder: 'speed',
    intro: 'Measured.',
    parts: { one: { text: 'About one.' } },
  }

  const render = (rows: Row[], part = {}): string =>
    renderMarkdown(
      { ...page, parts: { one: { text: '', ...part } } },
      mergeResults(undefined, [{ name: 'one', result: { ...result, rows } }], environment),
    )

  it('names newer versions only for the benchmark that ran with them', () => {
    const newer = { ...environment, versions: { node: '26' } }
    const text = renderMarkdown(page, mergeResults(recorded, [{ name: 'two', result }], newer))
    expect(text).toContain('T=speed/one`, 2026-01-02\n')
    expect(text).toContain('T=speed/two`, 2026-01-02, with node 26\n')
    expect(text).toContain('other versions: node 24, peer 1.')
    expect(mergeResults(recorded, [{ name: 'one', result }], newer).versions).toEqual({
      node: '26',
      peer: '1',
    })
  })

  it('shows the command, the hardware and all rows, without goals', () => {
    const text = renderMarkdown(page, recorded)
    expect(text).toContain('another machine: m.')
    expect(text).toContain('About one.\n\n`make speed T=speed/one`, 2026-01-02\n')
    expect(text).toContain('| memory | 1.5× (lower is better) | spools \\| more |')
    expect(text).toContain('| upload | not measured | the peer does not start |')
    expect(text).not.toMatch(/goal|failed|1\.02/)
  })

  it.each([
    ['round', 14, '14× faster'],
    ['merge in memory', 0.5, '**2× slower**'],
    ['peak memory', 3, '3× smaller'],
    ['upload size', 0.25, '**4× larger**'],
  ])('states the direction of the ratio for %s', (name, value, words) => {
    expect(render([row({ name, value, goal: 30 })])).toContain(`| ${name} | ${words} |`)
  })

  it('shows the selected rows, the worst comparison and the number of lost comparisons', () => {
    const lost = [0.9, 0.5].map((value) => row({ name: `slow ${value}`, value, goal: 0.1 }))
    const text = render([fast, heavy, ...lost], { show: /memory/ })
    expect(text).toContain('behind in 2 of 3 comparisons')
    expect(text).toMatch(/memory.*\n\| slow 0.5 /)
    expect(text).not.toContain('kernel')
  })

  it('opens with the recorded headline figures and the lost comparisons, and ends with the versions', () => {
    const rows = [fast, row({ name: 'slow', value: 0.5, goal: 1, note: '2 s against 1 s' })]
    const text = renderMarkdown(
      { ...page, headlines: { Costs: [['A step', 'one', /slow/]] } },
      mergeResults(undefined, [{ name: 'one', result: { ...result, rows } }], environment),
    )
    const [opening] = text.split('## one')
    expect(opening).toContain('| Costs | Result | Details |')
    expect(opening).toContain('| [A step](#one) | **2× slower** | 2 s against 1 s |')
    expect(opening).toContain('[one](#one) (1 of 2)')
    expect(text).toMatch(/## versions\n\nUnless a section names other versions: node 24, peer 1\.\n$/)
  })

  it.each([/missing/, /kernel|memory/])(
    'rejects the headline %s, which does not select one row',
    (pattern) => {
      const headlines = { Costs: [['A step', 'one', pattern] as const] }
      expect(() => renderMarkdown({ ...page, headlines }, recorded)).toThrow('exactly one row of one')
    },
  )

  it('marks a missed goal as failed when the page treats goals as mandatory', () => {
    expect(renderMarkdown({ ...page, mustReach: true }, recorded)).toContain('**failed** | spools')
  })
})

describe('SVG plots', () => {
  it('escapes XML characters in labels', () => {
    expect(renderLineChart({ ...plot, title: 'a <fast> kernel' })).toContain('a &lt;fast&gt; kernel')
  })

  it('draws later points further right and larger values higher', () => {
    const [, points = ''] = /points="([^"]+)"/.exec(renderLineChart(plot)) ?? []
    const [[x1, y1], [x2, y2]] = points.split(' ').map((pair) => pair.split(',').map(Number)) as [
      [number, number],
      [number, number],
    ]
    expect(x2).toBeGreaterThan(x1)
    expect(y2).toBeLessThan(y1)
  })
})
