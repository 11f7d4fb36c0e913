// Checks that REASONS has no unused entries. The types already ensure that every reason in use is listed.
import { globSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { REASONS } from '#crds/problems/problems.ts'

const REPORTED = [
  '../libraries/federation/trainer/report.ts',
  '../libraries/federation/wire/reports/collector-problems.ts',
]

it('uses every reason listed in REASONS', () => {
  const files = globSync(['**/*.ts', '../hub/**/*.ts', ...REPORTED], { cwd: import.meta.dirname }).filter(
    (file) => !/\.test\.ts$|testing\//.test(file),
  )
  const source = files.map((file) => readFileSync(new URL(file, import.meta.url), 'utf8')).join('\n')
  const listed = Object.values(REASONS).flatMap((rows) => Object.keys(rows))
  expect(listed.filter((reason) => !source.includes(`'${reason}'`))).toEqual([])
})
