import { expect, it } from 'vitest'
import { parse, stringify } from 'yaml'
import { PORTABLE_YAML } from './portable-yaml.ts'

it.each([
  [1e-8, '1.0e-8'],
  [-2e-10, '-2.0e-10'],
  [1e21, '1.0e+21'],
  [1.5e-7, '1.5e-7'],
  [0.00001, '0.00001'],
  [100, '100'],
  ['1.0e-8', '"1.0e-8"'],
])('writes %j as %s', (value, text) => {
  expect(stringify(value, PORTABLE_YAML)).toBe(`${text}\n`)
  expect(parse(text)).toBe(value)
})
