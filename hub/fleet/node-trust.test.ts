import { expect, it } from 'vitest'
import { NodeTrust } from './node-trust.ts'

it.each([
  { nodes: 20_000, characters: 49, kept: 20_000 },
  { nodes: 5_000, characters: 253, kept: 4_062 },
])(
  'keeps the last $kept of $nodes nodes with names of $characters characters',
  ({ nodes, characters, kept }) => {
    const names = Array.from({ length: nodes }, (_, index) => String(index).padStart(characters, '0'))
    const trust = new NodeTrust()
    for (const name of [...names, ...names.slice(-10)]) trust.set(name)
    const groups = trust.group()
    expect(groups[0]?.nodes.join()).toBe(names.slice(-kept).join())
    expect(JSON.stringify(groups).length).toBeLessThan(1024 * 1024)
  },
)
