import { expect, it } from 'vitest'
import { formatInputContent } from './inputs.ts'

it('says what each input of a model takes', () => {
  const entries = [
    { image: {} },
    { columns: [{ name: 'load' }, { name: 'heat' }], window: { rows: 4 } },
    { columns: [{ name: 'tokens', size: 8, padding: { value: 0, mask: 'mask' } }] },
    { columns: [{ name: 'mask', size: 8 }] },
  ]
  expect(entries.map((entry) => formatInputContent(entry, entries))).toEqual([
    'the image',
    '4 rows of load, heat',
    'tokens (padded to 8 with 0)',
    'the mask of tokens',
  ])
})
