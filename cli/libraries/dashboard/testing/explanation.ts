// What the verdict of a model with two classes and thirteen inputs explains.
import type { Explanation } from '#insights/verdict/explanation.ts'
import { MARKUP } from './common.ts'

const NAMES = [
  'refund',
  MARKUP,
  'w'.repeat(253),
  ...'abcdefghij'.split('').map((letter) => `sensor_${letter}`),
]
const IMPORTANCES = [0.4, 0.1, 0.05, 0.03, 0.02, 0.01, 0.008, 0.005, 0.002, 0.001, 0.001, 0, -0.004]

export const EXPLANATION = {
  inputs: {
    samples: 1200,
    shuffles: 5,
    total: NAMES.length,
    ranked: NAMES.map((name, index) => ({ name, importance: IMPORTANCES[index]!, spread: 0.004 })),
  },
  twoClasses: {
    positive: MARKUP,
    prevalence: 0.4,
    precisionRecall: [
      { threshold: 0.9, precision: 1, recall: 0.25 },
      { threshold: 0.5, precision: 0.8, recall: 0.75 },
      { threshold: 0.01, precision: 0.4, recall: 1 },
    ],
    calibration: [
      { predicted: 0.1, observed: 0.05 },
      { predicted: 0.5, observed: 0.6 },
      { predicted: 0.9, observed: 1 },
    ],
  },
  confusion: [
    { label: 'w'.repeat(253), predicted: [630, 90] },
    { label: MARKUP, predicted: [120, 360] },
  ],
} satisfies Explanation
