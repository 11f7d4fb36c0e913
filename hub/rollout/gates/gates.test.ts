import { expect, it } from 'vitest'
import { evaluateGate, type NodeCounts } from './gates.ts'
import type { Count } from './confidence-interval.ts'
import { countFalseFailures } from '../testing/false-failures.ts'

const times = (nodes: number, bad: number, total: number): Count[] =>
  Array.from({ length: nodes }, () => ({ bad, total }))
const toNodeCounts = (counts: readonly Count[], before?: Count): NodeCounts[] =>
  counts.map((candidate, i) => ({ node: `node-${i}`, candidate, before }))

it.each([
  { what: '320 good predictions', counts: times(5, 0, 64), verdict: 'Passed' },
  { what: '315 good predictions', counts: times(5, 0, 63), verdict: 'Undecided' },
  { what: '20 % errors on every node', counts: times(5, 4, 20), verdict: 'Failed' },
  {
    what: 'one broken node out of five',
    counts: [...times(1, 20, 20), ...times(4, 0, 20)],
    verdict: 'Undecided',
  },
  {
    what: 'uneven error rates and few predictions',
    counts: [3, 1, 0, 6, 0].map((bad) => ({ bad, total: 100 })),
    verdict: 'Undecided',
  },
  {
    what: 'uneven error rates and many predictions',
    counts: [3, 1, 0, 6, 0].map((bad) => ({ bad, total: 1000 })),
    verdict: 'Passed',
  },
  { what: 'no predictions', counts: [], verdict: 'Undecided' },
])('returns $verdict for a 2 % limit with $what', ({ counts, verdict }) => {
  expect(evaluateGate({ metric: 'errorRate', atMost: 0.02 }, toNodeCounts(counts), []).verdict).toBe(verdict)
})

it.each([
  { counts: times(10, 1, 400), verdict: 'Passed' },
  { counts: times(10, 40, 400), verdict: 'Failed' },
])('returns $verdict for a limit relative to the stable version', ({ counts, verdict }) => {
  const gate = { metric: 'accuracy', worseByAtMost: 0.02 }
  const before = times(90, counts[0]?.bad === 40 ? 4 : 1, 400)
  expect(evaluateGate(gate, toNodeCounts(counts), before).verdict).toBe(verdict)
})

it('does not pass until half of the nodes have reported counts', () => {
  const nodes = toNodeCounts(times(2, 0, 1000)).concat(
    [3, 4, 5].map((i) => ({ node: `quiet-${i}`, candidate: undefined, before: undefined })),
  )
  const gate = { metric: 'errorRate', atMost: 0.02 }
  expect(evaluateGate(gate, nodes, []).verdict).toBe('Undecided')
  expect(evaluateGate(gate, nodes.slice(0, 4), []).verdict).toBe('Passed')
})

it('lists the nodes on which the candidate exceeds the limit but the stable version did not', () => {
  const gate = { metric: 'errorRate', atMost: 0.02 }
  const bad = { bad: 20, total: 20 }
  const good = { bad: 0, total: 20 }
  const nodes = [
    { node: 'broken', candidate: bad, before: good },
    { node: 'always-bad', candidate: bad, before: bad },
    { node: 'well', candidate: good, before: good },
  ]
  expect(evaluateGate(gate, nodes, []).failedNodes).toEqual(['broken'])
})

// `make faults T=e2e/faults/gates` runs a longer version of this test.
it.each([false, true])(
  'keeps false failures within 5 % when a gate is evaluated repeatedly at its limit (uneven: %s)',
  (isUneven) => {
    const setting = { fleets: 100, looks: 100, nodes: 5, answers: 10, limit: 0.02, isUneven }
    const falseFailures = countFalseFailures(setting)
    expect(falseFailures.gates).toBeLessThanOrEqual(5)
    if (!isUneven) expect(falseFailures.nodes).toBeLessThanOrEqual(5)
  },
)
