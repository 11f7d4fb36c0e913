import { describe, expect, it } from 'vitest'
import { findAlarms } from './alarms.ts'
import { describeVerdict } from './describe.ts'
import { FederationVerdict, type NodeScores, type Scores, type ShownVerdict } from './verdict.ts'

const CLEAR = { value: 0.4, margin: 0.05 }

function scores(alone: number, margin: number | undefined, others: Scores = {}): Scores {
  const overAlone = { value: 0.9 - alone, margin }
  return {
    samples: 200,
    baseline: 0.5,
    start: 0.48,
    alone,
    federated: 0.9,
    overAlone,
    overBaseline: CLEAR,
    ...others,
  }
}

const node = (name: string, alone: number): NodeScores => ({ name, ...scores(alone, 0.04) })

const verdict = (overall: Scores, others: Partial<ShownVerdict> = {}): ShownVerdict => ({
  formatVersion: 1,
  isStorable: true,
  metric: 'accuracy',
  better: 'Higher',
  scoredOn: 'HeldOut',
  baselineType: 'MostFrequentClass',
  overall,
  nodes: [],
  ...others,
})

describe('the sentence', () => {
  const mixed = { nodes: [node('north', 0.7), node('south', 0.97), node('west', 0.89)] }
  const error = { metric: 'rootMeanSquaredError', better: 'Lower', baselineType: 'Mean' } as const
  const partial = {
    nodes: [node('north', 0.7), { name: 'south', skipped: 'NeverTrained' as const }],
    omittedNodes: 1,
  }
  it.each<[ShownVerdict, string]>([
    [
      verdict(scores(0.8, 0.03), partial),
      "Federating helped on the nodes' own data: accuracy is 90.0 % federated and 80.0 % alone on 1 of 3 eligible nodes.",
    ],
    [
      verdict(scores(0.8, 0.03), { ...mixed, scoredOn: 'TestSet' }),
      "These results do not show whether federating helped on the nodes' own data. On the test set, which can include conditions that a node never saw, the federated model is better than a node's own: accuracy is 90.0 % federated and 80.0 % alone.",
    ],
    [
      verdict({ federated: 0.9 }, { notCompared: 'Cluster', coverage: { nodes: 6, eligible: 8 } }),
      'The model has accuracy 90.0 % on 6 of 8 eligible nodes; on a cluster, no node trains alone for comparison.',
    ],
    [
      verdict(scores(0.8, 0.03)),
      "Federating helped on the nodes' own data: accuracy is 90.0 % federated and 80.0 % alone.",
    ],
    [
      verdict(scores(0.95, 0.03)),
      "Federating hurt on the nodes' own data: accuracy is 90.0 % federated and 95.0 % alone.",
    ],
    [
      verdict(scores(0.88, 0.03)),
      "Federating made no clear difference on the nodes' own data: accuracy is 90.0 % federated and 88.0 % alone.",
    ],
    [
      verdict(scores(0.8, 0.03), mixed),
      "Federating helped on the nodes' own data (accuracy is 90.0 % federated and 80.0 % alone), but it hurt south.",
    ],
    [
      verdict(scores(0.88, 0.03), mixed),
      "Federating made no clear difference on the nodes' own data (accuracy is 90.0 % federated and 88.0 % alone), but it helped north and hurt south.",
    ],
    [
      verdict(scores(0.5, undefined)),
      "There are too few independent samples to tell whether federating helped on the nodes' own data: accuracy is 90.0 % federated and 50.0 % alone.",
    ],
    [
      verdict(scores(0.8, 0.03, { baseline: 0.89, overBaseline: { value: 0.01, margin: 0.02 } }), {
        baselineType: 'NoChange',
      }),
      "The federated model is not clearly better than the baseline (no change, 89.0 %); compared with training alone, federating helped on the nodes' own data: accuracy is 90.0 % federated and 80.0 % alone.",
    ],
    [
      verdict(scores(1.2, 0.1, { baseline: 2, overBaseline: { value: -1.1, margin: 0.1 } }), error),
      "Federating helped on the nodes' own data: rootMeanSquaredError is 0.900 federated and 1.200 alone.",
    ],
    [
      verdict({ baseline: 0.5, federated: 0.9 }, { ...error, notCompared: 'Cluster' }),
      'The model has rootMeanSquaredError 0.900, against the baseline (mean label of the scored samples, 0.500); on a cluster, no node trains alone for comparison.',
    ],
    [
      verdict(
        { baseline: 0.5, federated: 0.9 },
        { ...error, baselineType: 'NoChange', notCompared: 'Cluster' },
      ),
      'The model has rootMeanSquaredError 0.900, no better than the baseline (no change, 0.500); on a cluster, no node trains alone for comparison.',
    ],
    [
      verdict({ federated: 0.871 }, { notCompared: 'Private', metricError: 0.03 }),
      'The model has accuracy 0.87 ± 0.03; under privacy, a comparison with training alone is kept only if it is on a test set.',
    ],
    [
      verdict({}, { notCompared: 'Failed' }),
      'There is no verdict: the comparison with training alone failed.',
    ],
  ])('states only what the intervals support (%#)', (facts, sentence) => {
    expect(describeVerdict(facts).sentence).toBe(sentence)
  })
})

describe('beside a test set', () => {
  const atHome = (name: string, own: Scores): NodeScores => ({ ...node(name, 0.6), own })
  const onTestSet = (...nodes: NodeScores[]) =>
    verdict(scores(0.6, 0.03), { scoredOn: 'TestSet', remedy: 'Ditto', nodes })
  const facts = onTestSet(
    atHome('north', scores(0.97, 0.04)),
    atHome('south', scores(0.95, undefined)),
    atHome('west', {}),
  )

  it('judges each node on its own samples, and names the setting to try', () => {
    const { sentence, rows, nextSteps, notes } = describeVerdict({ ...facts, own: scores(0.96, 0.03) })
    expect(sentence).toBe(
      "Federating hurt on the nodes' own data (accuracy is 90.0 % federated and 96.0 % alone on 2 of 3 eligible nodes), and it hurt north and may have hurt south. On the test set, which can include conditions that a node never saw, the federated model is better than a node's own: accuracy is 90.0 % federated and 60.0 % alone.",
    )
    expect(rows.map(({ cells }) => [cells.node, cells.alone, cells.effect].join('|'))).toEqual([
      'north|97.0 %|hurt',
      'south|95.0 %|too few',
      'west||',
      'overall|96.0 %|hurt',
      'test set|60.0 %|helped',
    ])
    expect(nextSteps[0]).toMatch(/^Next: for north, set personalization: { type: Ditto/)
    expect(describeVerdict({ ...facts, nodes: facts.nodes.slice(1) }).nextSteps[0]).toMatch(
      /^Next: raise evaluation.holdoutFraction to be sure about south\. If the loss stays, set /,
    )
    expect(describeVerdict({ ...facts, isPersonal: true }).nextSteps[0]).toContain(
      'lower personalization.ditto.lambda',
    )
    expect(notes.slice(2)).toEqual([
      'On the test set, alone is the mean of north 60.0 %, south 60.0 %, west 60.0 %.',
      'The held-out samples of west are too few or too alike for a score.',
    ])
  })

  it('begins with the nodes also if a stored verdict has no pooled scores', () => {
    expect(describeVerdict(facts).sentence).toMatch(
      /^On their own data, federating hurt north and may have hurt south\. On the test set/,
    )
  })

  it('says so if a stored verdict has only scores on the test set', () => {
    const { rows, nextSteps, notes } = describeVerdict(onTestSet(node('north', 0.6)))
    expect([...rows.map(({ effect }) => effect), ...nextSteps]).toEqual([undefined, 'Helped'])
    expect(notes).toContainEqual(expect.stringMatching(/^All rows of the table are on the test set/))
  })
})

describe('a rare class', () => {
  const confusion = (found: number, wrong: number, cases = 10) => [
    { label: 'ok', predicted: [200 - wrong, wrong] },
    { label: 'fail', predicted: [cases - found, found] },
  ]
  it.each<[Partial<ShownVerdict>, string]>([
    [
      { alarms: findAlarms(confusion(5, 60)) },
      `alone. On the nodes' held-out samples, the model finds 5 of 10 in the rare class "fail", and 60 of its 65 alarms are false.`,
    ],
    [
      { explanation: { confusion: confusion(0, 0) } },
      'alone. On the test set, the model finds 0 of 10 in the rare class "fail", and it raises no alarm.',
    ],
    [{ alarms: findAlarms(confusion(50, 9, 60)) }, '80.0 % alone.'],
  ])('has its false alarms counted (%#)', (facts, end) => {
    expect(describeVerdict(verdict(scores(0.8, 0.03), facts)).sentence.slice(-end.length)).toBe(end)
  })
})

it.each<[ShownVerdict['heldOut'], RegExp]>([
  [{ share: 0.2, isNewest: true, canRefit: true }, /^The model has not learned the newest 20 % .* Next: /],
  [{ share: 0.2, isNewest: true, canRefit: false }, /^The model has not learned up to .* held out\.$/],
  [{ share: 0.2, isNewest: false, canRefit: true }, /^$/],
  [{ share: 0.01, isNewest: true, canRefit: false }, /^Only 1 % .* Judge a refit by its first campaign/],
])('says what the held-out samples %j mean for the model', (heldOut, text) => {
  expect(describeVerdict(verdict(scores(0.8, 0.03), { heldOut })).nextSteps.join()).toMatch(text)
})

describe('the table', () => {
  it('has a row for each node and one overall, and names the nodes that are left out', () => {
    const nodes = [node('north', 0.7), { name: 'south', skipped: 'NeverTrained' as const }]
    const { caption, columns, rows, notes } = describeVerdict(
      verdict(scores(0.88, 0.03), { nodes, omittedNodes: 5 }),
    )
    expect([
      caption,
      columns.map(({ title }) => title).join('|'),
      ...rows.map(({ cells }) => columns.map(({ key }) => cells[key]).join('|')),
      ...notes,
    ]).toEqual([
      "accuracy (higher is better) on the nodes' held-out samples",
      'node|samples|baseline|start|alone|federated|difference|effect',
      'north|200|50.0 %|48.0 %|70.0 %|90.0 %|+20.0 ± 4.0|helped',
      'south|||||||',
      'overall|200|50.0 %|48.0 %|88.0 %|90.0 %|+2.0 ± 3.0|noise',
      'Baseline: most frequent class in training. Noise: within the paired 95 % interval (±). The seed can change more; simulate --seeds shows that.',
      'Each node is scored only on its own data; a test set also shows other cases.',
      'Nodes left out of overall: south (never trained in the campaign); 5 more (at most 2 train alone).',
    ])
  })

  it.each<[Partial<ShownVerdict>, RegExp]>([
    [{ weights: 'Used' }, /^weighted accuracy/],
    [{ weights: 'Rough' }, /may be far off/],
    [{ withheldNodes: 2 }, /leaves out 2 of the nodes/],
  ])('says what %j means for the scores', (facts, text) => {
    const { caption, notes } = describeVerdict(verdict(scores(0.88, 0.03), facts))
    expect([caption, ...notes]).toContainEqual(expect.stringMatching(text))
  })

  it('shows a narrow interval with one more digit', () => {
    const { rows } = describeVerdict(verdict(scores(0.9035, 0.0004), { metric: 'loss', better: 'Lower' }))
    expect(rows[0]?.cells).toMatchObject({
      alone: '0.903',
      federated: '0.900',
      difference: '-0.0035 ± 0.0004',
      effect: 'helped',
    })
  })

  it('omits the columns that a cluster cannot fill', () => {
    const facts = verdict({ baseline: 0.5, start: 0.4, federated: 0.9 }, { notCompared: 'Cluster' })
    expect(describeVerdict(facts).columns.map(({ key }) => key)).toEqual([
      'node',
      'baseline',
      'start',
      'federated',
    ])
  })
})

it('rejects scores that privacy protects when a verdict is stored', () => {
  const facts = verdict(scores(0.8, 0.03))
  expect(
    [true, false].map((isStorable) => FederationVerdict.safeParse({ ...facts, isStorable }).success),
  ).toEqual([true, false])
})
