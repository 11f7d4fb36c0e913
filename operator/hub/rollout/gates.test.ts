import { expect, it } from 'vitest'
import { judge, type NodeCounts } from './gates.ts'
import type { Count } from './share.ts'
import { failAtTheLimit } from './testing/at-the-limit.ts'

const times = (nodes: number, bad: number, total: number): Count[] =>
  Array.from({ length: nodes }, () => ({ bad, total }))
const ofStep = (counts: readonly Count[], before?: Count): NodeCounts[] =>
  counts.map((candidate, i) => ({ node: `node-${i}`, candidate, before }))

it.each([
  { what: '320 good answers pass 2 %', counts: times(5, 0, 64), verdict: 'Passed' },
  { what: '315 are not enough', counts: times(5, 0, 63), verdict: 'Undecided' },
  { what: 'a fifth is bad everywhere', counts: times(5, 4, 20), verdict: 'Failed' },
  {
    what: 'one broken node says little of the others',
    counts: [...times(1, 20, 20), ...times(4, 0, 20)],
    verdict: 'Undecided',
  },
  {
    what: 'unlike nodes need more answers',
    counts: [3, 1, 0, 6, 0].map((bad) => ({ bad, total: 100 })),
    verdict: 'Undecided',
  },
  {
    what: 'and pass with them',
    counts: [3, 1, 0, 6, 0].map((bad) => ({ bad, total: 1000 })),
    verdict: 'Passed',
  },
  { what: 'silence decides nothing', counts: [], verdict: 'Undecided' },
])('a limit: $what', ({ counts, verdict }) => {
  expect(judge({ metric: 'errorRate', atMost: 0.02 }, ofStep(counts), []).verdict).toBe(verdict)
})

it.each([
  { counts: times(10, 1, 400), verdict: 'Passed' },
  { counts: times(10, 40, 400), verdict: 'Failed' },
])('beside the version before: $verdict', ({ counts, verdict }) => {
  const gate = { metric: 'accuracy', worseByAtMost: 0.02 }
  const before = times(90, counts[0]?.bad === 40 ? 4 : 1, 400)
  expect(judge(gate, ofStep(counts), before).verdict).toBe(verdict)
})

it('does not pass while fewer than half of the nodes have counted', () => {
  const nodes = ofStep(times(2, 0, 1000)).concat(
    [3, 4, 5].map((i) => ({ node: `quiet-${i}`, candidate: undefined, before: undefined })),
  )
  const gate = { metric: 'errorRate', atMost: 0.02 }
  expect(judge(gate, nodes, []).verdict).toBe('Undecided')
  expect(judge(gate, nodes.slice(0, 4), []).verdict).toBe('Passed')
})

it('names nodes on which the candidate alone is bad, unless the version before was as bad there', () => {
  const gate = { metric: 'errorRate', atMost: 0.02 }
  const [bad, good] = [
    { bad: 20, total: 20 },
    { bad: 0, total: 20 },
  ]
  const nodes = [
    { node: 'broken', candidate: bad, before: good },
    { node: 'always-bad', candidate: bad, before: bad },
    { node: 'well', candidate: good, before: good },
  ]
  expect(judge(gate, nodes, []).failedNodes).toEqual(['broken'])
})

// `make faults T=e2e/faults/gates` looks longer.
it.each([false, true])(
  'fails at most one in twenty fleets that are exactly at the limit, however often it is asked (uneven: %s)',
  (isUneven) => {
    const setting = { fleets: 100, looks: 100, nodes: 5, answers: 10, limit: 0.02, isUneven }
    const wronglyFailed = failAtTheLimit(setting)
    expect(wronglyFailed.gates).toBeLessThanOrEqual(5)
    if (!isUneven) expect(wronglyFailed.nodes).toBeLessThanOrEqual(5)
  },
)
