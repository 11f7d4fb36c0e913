import { expect, it } from 'vitest'
import { VERDICT } from '#local/testing/kept-runs.ts'
import { createVerdictView } from './verdict.ts'

const OVERALL = { alone: 0.5, federated: 0.75 }
const HURT = { alone: 1, federated: 0.5 }
const NODE = { name: 'north', ...OVERALL }

it.each([
  ['Test set', { scoredOn: 'TestSet' as const, nodes: [{ ...NODE, own: HURT }] }],
  [
    'Overall',
    { seeds: { count: 3, failed: 0, spread: {}, overall: OVERALL, nodes: [{ ...NODE, ...HURT }] } },
  ],
])('plots the scores that the cells show, above the row "%s"', (last, changes) => {
  const { rows } = createVerdictView({ ...VERDICT, overall: OVERALL, nodes: [NODE], ...changes })
  expect(
    rows.map(({ name, shapes }) => [name, shapes.find(({ kind }) => kind === 'gain')?.attributes]),
  ).toMatchObject([
    ['north', { x1: '100.0%', x2: '0.0%' }],
    [last, { x1: '0.0%', x2: '50.0%' }],
  ])
})
