import { expect, it } from 'vitest'
import { listExtremeNodes } from './extreme-losses.ts'

it.each<[string, (number | undefined)[], string[]]>([
  ['one error code', [0.03, 0.02, 1e6, 0.04], ['2']],
  ['near-perfect nodes', [1e-5, 1e-5, 0.3, 1e-5], []],
  ['half of the nodes', [0.03, 0.02, 1e6, 1e6], []],
  ['a model that is bad everywhere', [900, 2e4, 3e3], []],
  ['a trainer without a loss', [undefined, undefined], []],
])('finds the extreme losses with %s', (_name, values, nodes) => {
  const losses = values.map((base, node) => ({ node: String(node), base, result: 1 }))
  expect(listExtremeNodes(losses, 'base')).toEqual(nodes)
})
