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

export const inputs: InvalidManifest[] = [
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
