import { expect, it } from 'vitest'
import { cutOffDiverged, findExtreme } from './cut-off.ts'

const toLines = (lines: number[][]) => lines.map((ys) => ({ points: ys.map((y, x) => ({ x, y })) }))

it.each<[string, 'Higher' | 'Lower', number[], number[]]>([
  ['a loss that explodes', 'Lower', [2, 2.5, 1e6, 1e4], [2, 2.5, 3, 3]],
  ['a loss that was first evaluated after it exploded', 'Lower', [1e9, 1e5, 1], [3, 3, 1]],
  ['an R² that collapses', 'Higher', [0, -1, -500], [0, -1, -3]],
])('cuts off %s', (_, better, diverged, shown) => {
  const [calm, cut] = cutOffDiverged(toLines([[2, 1], diverged, []]), better)
  expect(calm).toEqual(toLines([[2, 1]])[0])
  expect(cut?.points.map(({ y }) => y)).toEqual(shown)
  expect(findExtreme(cut?.points ?? [])).toBe((better === 'Lower' ? Math.max : Math.min)(...diverged))
})

it.each<[string, 'Higher' | 'Lower' | undefined, ...number[][]]>([
  ['the only run that learns', 'Higher', [0.01, 0.02], [0.01, 0.9]],
  ['an accuracy that collapses', 'Higher', [0.9, 0.9], [0.9, 0]],
  ['a loss that is higher throughout', 'Lower', [0.02, 0.01], [0.7, 0.6]],
  ['a loss that leaves the others readable', 'Lower', [2, 1], [0.1, 5]],
  ['runs that have all diverged', 'Lower', [1, 50], [1, 1e9]],
  ['a metric without a direction', undefined, [2, 1], [2, 1e9]],
])('shows all of %s', (_, better, ...lines) => {
  expect(cutOffDiverged(toLines(lines), better)).toEqual(toLines(lines))
})
