// Checks that the generated report pages in docs/ match their recorded results and descriptions.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

import { describe, expect, it } from 'vitest'

import { RELIABILITY } from '#e2e/faults/reliability.ts'
import { PERFORMANCE } from './performance.ts'
import { getPageName, renderMarkdown } from '#build/report/page.ts'
import { ResultsFile } from '#build/report/record.ts'

const DOCS = join(import.meta.dirname, '../docs')

describe.each([PERFORMANCE, RELIABILITY])('docs: $title', (page) => {
  const read = (extension: string): string => readFileSync(join(DOCS, getPageName(page) + extension), 'utf8')
  const recorded = ResultsFile.parse(JSON.parse(read('.json')))

  it('describes every recorded part and refers only to recorded rows', () => {
    expect(Object.keys(page.parts).toSorted()).toEqual(recorded.parts.map(({ name }) => name))
    const rows = recorded.rows.map(({ name }) => name)
    const shown = Object.values(page.parts).flatMap(({ headlines }) => Object.keys(headlines ?? {}))
    expect(shown.filter((name) => !rows.includes(name))).toEqual([])
  })

  it('is up to date with its results and descriptions (regenerate with main.ts --page)', () => {
    expect(read('.md')).toBe(renderMarkdown(page, recorded))
  })
})
