// Checks that the generated report pages in docs/ match their recorded results and descriptions.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

import { describe, expect, it } from 'vitest'

import { RELIABILITY } from '#e2e/faults/reliability.ts'
import { PERFORMANCE } from './performance.ts'
import { getPageName, renderMarkdown } from '#build/report/page.ts'
import { ResultsFile } from '#build/report/record.ts'

const DOCS = join(import.meta.dirname, '../docs/reference')

describe.each([PERFORMANCE, RELIABILITY])('docs: $title', (page) => {
  const read = (extension: string): string => readFileSync(join(DOCS, getPageName(page) + extension), 'utf8')
  const recorded = ResultsFile.parse(JSON.parse(read('.json')))

  it('describes every recorded benchmark and selects only rows that exist', () => {
    expect(Object.keys(page.parts).toSorted()).toEqual(recorded.parts.map(({ name }) => name))
    const patterns = recorded.parts.flatMap(({ name, rows }) =>
      (page.parts[name]?.show?.source.split('|') ?? []).map((source) => ({ source, rows })),
    )
    const unused = patterns.filter(({ source, rows }) => !rows.some(({ name }) => RegExp(source).test(name)))
    expect(unused.map(({ source }) => source)).toEqual([])
  })

  it('links only to plots that exist', () => {
    const plots = read('.md').match(/[\w/-]+\.svg/g) ?? []
    expect(plots.filter((path) => !existsSync(join(DOCS, path)))).toEqual([])
  })

  it('is up to date with its results and descriptions (regenerate with main.ts --page)', () => {
    expect(read('.md')).toBe(renderMarkdown(page, recorded))
  })
})
