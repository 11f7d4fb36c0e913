import { expect, it } from 'vitest'
import { aNode } from '../testing/builders.ts'
import { chooseNodes } from './choose-nodes.ts'

const tainted = (key: string) => ({ taints: [{ key, effect: 'NoSchedule' as const }] })
const FULL = tainted('node.kubernetes.io/disk-pressure')
const OFFLINE = { ready: 'Unknown' as const }

it.each([
  { state: OFFLINE, others: 3, list: 'problems', says: 'has been unreachable' },
  { state: OFFLINE, others: 4, list: 'skipped', says: 'has been unreachable' },
  { state: FULL, others: 3, list: 'problems', says: 'the taint node.kubernetes.io/disk-pressure' },
  { state: tainted('reserved'), others: 1, list: 'skipped', says: 'agent.tolerations' },
  { state: { unschedulable: true }, others: 1, list: 'skipped', says: 'is cordoned' },
  { state: { unschedulable: true }, others: 0, list: 'problems', says: 'is cordoned' },
] as const)('lists a node in $list beside $others usable ones: $says', ({ state, others, list, says }) => {
  const usable = Array.from({ length: others }, (_, index) => `node-${index}`)
  const nodes = [aNode('x', state), ...usable.map((name) => aNode(name))]
  const choice = chooseNodes(nodes, { selector: {}, tolerations: [], trainers: 4 })
  expect(choice.selected).toEqual(usable)
  expect(choice[list][0]).toMatch(new RegExp(`^x: .*${says}`))
  expect(choice[list === 'skipped' ? 'problems' : 'skipped']).toEqual([])
})
