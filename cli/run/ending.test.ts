import { expect, it } from 'vitest'
import type { ShownVerdict } from '#insights/verdict/verdict.ts'
import { formatEnding } from './ending.ts'
import { ProgressLine } from './progress-line.ts'
import { Screen } from './screen.ts'

const range = (length: number): number[] => Array.from({ length }, (_, index) => index)

function createVerdict(nodes: number): ShownVerdict {
  const scores = { samples: 12_345, baseline: 0.5, start: 0.1, alone: 0.2, federated: 1 }
  const overall = { ...scores, overAlone: { value: 0.8, margin: 0.123 } }
  return {
    formatVersion: 1,
    isStorable: true,
    metric: 'balancedAccuracy',
    better: 'Higher',
    scoredOn: 'HeldOut',
    baselineType: 'MostFrequentClass',
    overall,
    nodes: range(nodes).map((index) => ({ ...overall, name: `a-factory-with-a-very-long-name-${index}` })),
    omittedNodes: 3,
  }
}

it.each([1, 2, 5, 40].flatMap((campaigns) => [0, 2, 100].map((count) => [campaigns, count] as const)))(
  'fits %i verdicts and %i warnings into 20 lines of 80 columns, and loses no warning',
  (campaigns, count) => {
    const verdicts = new Map(range(campaigns).map((index) => [`c${index}`, createVerdict(8)]))
    const warnings = range(count).map((index) => `warning: ${'/long-path'.repeat(index)}`)
    const lines = formatEnding({ verdicts, facts: ['Saved to out: model.onnx'], warnings }, 80)
    expect(lines.length).toBeLessThanOrEqual(20)
    expect(lines.filter(({ length }) => length > 80)).toEqual([])
    expect(lines[0]).toMatch(/^(c0: )?Federating helped/)
    const counted = Number(
      /^(\d+) warnings? (is|are) not shown; --verbose/.exec(lines.at(-1) ?? '')?.[1] ?? 0,
    )
    expect(lines.filter((line) => line.startsWith('warning:')).length + counted).toBe(count)
  },
)

it('puts the whole cause of a failure first', () => {
  const failure = [
    `FederatedRound c failed: ${'a long cause '.repeat(30)}remedy`,
    ...range(50).map((at) => `node-${at}: Late`),
  ]
  const lines = formatEnding(
    { failure, verdicts: new Map([['other', createVerdict(8)]]), facts: [], warnings: [] },
    80,
  )
  expect(lines.join(' ')).toMatch(
    /^FederatedRound c failed: .* remedy node-0: .* other: Federating helped.* Some details are not/,
  )
  expect(lines.length).toBeLessThanOrEqual(20)
})

it('remembers the problems of nodes, except that their pods were starting', () => {
  const screen = new Screen({ write: () => undefined })
  const participants = Object.entries({ a: 'NotConnected', b: 'NodeUnreachable' }).map(([node, reason]) => ({
    node,
    reason,
    message: '',
  }))
  const status = { phase: 'Training', participants }
  new ProgressLine(screen).show({ apiVersion: '', kind: 'FederatedRound', metadata: { name: 'c' }, status })
  expect([...screen.warnings]).toEqual(['warning: during c: b: NodeUnreachable'])
})

it('keeps the progress in one line below other text', () => {
  let written = ''
  const screen = new Screen({ columns: 11, write: (text) => (written += text) })
  screen.showProgress('round 1 of a long campaign')
  screen.print('note')
  screen.showProgress('')
  screen.print('end')
  expect(written.split('\r\u001B[K')).toEqual(['', 'round 1 o…', 'note\nround 1 o…', 'end\n'])
})
