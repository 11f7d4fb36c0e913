import { stripTypeScriptTypes } from 'node:module'
import { describe, expect, it } from 'vitest'
import { SCENARIOS } from '../reconcilers/scenarios.ts'
import { applyEdits, readSource } from './mutate.ts'
import { MUTANTS } from './mutants.ts'

describe('operator mutants', () => {
  it('defines at least 15 mutants with unique names', () => {
    expect(new Set(MUTANTS.map(({ name }) => name)).size).toBe(MUTANTS.length)
    expect(MUTANTS.length).toBeGreaterThanOrEqual(15)
  })

  it.each(MUTANTS)(
    'turns the current source into code that still parses (mutant: $name)',
    ({ edits, scenario }) => {
      for (const [file, own] of Object.entries(Object.groupBy(edits, (edit) => edit.file))) {
        const source = readSource(file)
        const changed = applyEdits(source, own ?? [])
        expect(changed).not.toBe(source)
        expect(() => stripTypeScriptTypes(changed)).not.toThrow()
      }
      expect(SCENARIOS.map(({ name }) => name)).toContain(scenario)
    },
  )

  it('rejects a mutant unless the text to replace occurs exactly once', () => {
    expect(() => applyEdits('a', [{ file: 'x.ts', from: 'b', to: 'c' }])).toThrow('"b" occurs 0 times')
    expect(() => applyEdits('b b', [{ file: 'x.ts', from: 'b', to: 'c' }])).toThrow('"b" occurs 2 times')
    expect(applyEdits('a b', [{ file: 'x.ts', from: 'b', to: '$&c' }])).toBe('a $&c')
  })
})
