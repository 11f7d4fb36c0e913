// EdgeModels whose inputs are valid one by one, but not together.
import { type InvalidManifest, minimalModel } from './manifests.ts'

const together = (name: string, inputs: object[], message: string): InvalidManifest => ({
  name,
  manifest: minimalModel({ inputs }),
  says: ['spec.inputs', message],
})

const columns = [{ name: 'a' }]
const window = { rows: 2, order: 'RowsFirst' }
const many = Array.from({ length: 4096 }, (_, place) => ({ name: `c${place}` }))

const padded = (column: object) => [{ columns: [{ name: 'a', padding: { size: 4, value: 1 }, ...column }] }]

export const inputs: InvalidManifest[] = [
  together('a padded column with a size', padded({ size: 4 }), 'remove size'),
  together('a padding value with a scale', padded({ scale: { type: 'Standard' } }), 'remove value'),
  together('a padding value with imputation', padded({ missing: { type: 'Mean' } }), 'remove value'),
  together(
    'the mask of a column without padding',
    [
      { name: 'x', columns },
      { name: 'mask', maskOf: 'x' },
    ],
    'whose first column has padding',
  ),
  {
    name: 'padded labels without an ignored value',
    manifest: minimalModel({ outputs: [{ column: 'y', padding: { size: 4 } }] }),
    says: ['spec.outputs[0].padding', 'ignore with the value to pad with'],
  },
  together('an unnamed input among several', [{ name: 'x', columns }, { columns }], 'each needs the name'),
  together(
    'an input listed twice',
    [
      { name: 'x', columns },
      { name: 'x', image: {} },
    ],
    'the same name',
  ),
  together(
    'too many columns in all inputs',
    [
      { name: 'x', columns },
      { name: 'y', columns: many },
    ],
    'at most 4096 columns',
  ),
  together(
    'two files per sample',
    [
      { name: 'x', image: {} },
      { name: 'y', audio: { sampleRate: 8000 } },
    ],
    'only one entry may have image or audio',
  ),
  together(
    'an image with a window',
    [
      { name: 'x', image: {} },
      { name: 'y', columns, window },
    ],
    'cannot be combined with a window',
  ),
  together(
    'windows with different strides',
    [
      { name: 'x', columns, window },
      { name: 'y', columns, window: { ...window, everySeconds: 5 } },
    ],
    'the same everySeconds',
  ),
  together(
    'windows with different gaps',
    [1, 2].map((gap) => ({ name: `x${gap}`, columns, window: { ...window, maximumGapSeconds: gap } })),
    'the same maximumGapSeconds',
  ),
]
