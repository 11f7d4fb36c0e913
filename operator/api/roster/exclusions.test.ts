import { expect, it } from 'vitest'
import { readExclusions } from './exclusions.ts'

const issue = (node: string, reason: string) => ({ node, reason, message: `because of ${reason}` })

it('marks the named nodes, and counts those beyond the limit of the status', () => {
  const participants = [issue('a', 'TooSlow'), issue('b', 'DatasetUnreadable')]
  const { find, notes } = readExclusions({ participants, excluded: { TooSlow: 70, LowCharge: 2 } })
  expect(['a', 'b', 'c'].map((node) => find(node)?.reason)).toStrictEqual(['TooSlow', undefined, undefined])
  expect(notes).toStrictEqual(['more nodes are not asked than this list marks: 69 TooSlow, 2 LowCharge'])
})

it('marks all other nodes outside the windows', () => {
  const participants = [issue('a', 'TooSlow'), issue('b', 'OutsideWindow')]
  const { find, notes } = readExclusions({ participants, excluded: { TooSlow: 1, OutsideWindow: 900 } })
  expect(['a', 'c'].map((node) => find(node)?.reason)).toStrictEqual(['TooSlow', 'OutsideWindow'])
  expect(notes).toStrictEqual([])
})
