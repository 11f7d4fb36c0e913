import { expect, it } from 'vitest'
import { suggestNames } from './close-matches.ts'

it.each([
  ['waer', ['wear', 'digits'], '; did you mean wear?'],
  ['gae', ['age', 'income'], '; did you mean age?'],
  ['learningrate', ['learningRate', 'type'], '; did you mean learningRate?'],
  ['rate', ['learningRate'], '; did you mean learningRate?'],
  ['temp1', ['temp12', 'Temp1'], '; did you mean Temp1 or temp12?'],
  ['color', ['age', 'income'], ''],
])('suggests for %s among %j: %j', (wanted, names, text) => {
  expect(suggestNames(wanted, names)).toBe(text)
})
