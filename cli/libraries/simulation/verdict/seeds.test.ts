import { expect, it } from 'vitest'
import { describeVerdict } from '#insights/verdict/describe.ts'
import { toStorable } from '#insights/verdict/from-campaign.ts'
import { type Scores, type ShownVerdict, FederationVerdict } from '#insights/verdict/verdict.ts'
import { addSeeds } from './seeds.ts'

function toVerdict(federated: number, others: Partial<ShownVerdict> = {}): ShownVerdict {
  const overall: Scores = {
    samples: 100,
    alone: 0.8,
    federated,
    overAlone: { value: federated - 0.8, margin: 0.03 },
  }
  const nodes = [{ name: 'a', ...overall, own: overall }]
  return {
    formatVersion: 1,
    isStorable: true,
    metric: 'accuracy',
    better: 'Higher',
    scoredOn: 'TestSet',
    overall,
    own: overall,
    nodes,
    ...others,
  }
}

it("widens the interval by the seeds' t interval, and leaves the first seed's own scores as they are", () => {
  const first = toVerdict(0.9)
  const all = FederationVerdict.parse(
    addSeeds(first, [toVerdict(0.8), undefined, toVerdict(0.85), toVerdict(9, { metric: 'loss' })]),
  )
  expect([all.overall, all.nodes]).toEqual([first.overall, first.nodes])
  const { overall, nodes, spread, count, failed } = all.seeds!
  expect([count, failed]).toEqual([3, 2])
  expect(spread.federated).toBeCloseTo(0.05)
  // The 97.5 % quantile for two degrees of freedom is 4.3027.
  expect(overall.overAlone?.margin).toBeCloseTo(Math.hypot(0.03, (4.3027 * 0.05) / Math.sqrt(3)))
  expect(nodes[0]?.own).toEqual(overall)
  expect(describeVerdict(first).sentence).toMatch(/^Federating helped/)
  const { sentence, notes } = describeVerdict(all)
  expect(sentence).toContain(
    "Federating made no clear difference on the nodes' own data: accuracy is 85.0 % federated and 80.0 % alone, as the mean of 3 seeds. On the test set",
  )
  expect(notes).toContain(
    'The standard deviation between the seeds is 5.0 federated and 0.0 alone on the test set.',
  )
  expect(notes).toContainEqual(expect.stringMatching(/leave out 2 more/))
})

it('stores no mean of scores that privacy protects', () => {
  const all = addSeeds(toVerdict(0.9, { isStorable: false }), [toVerdict(0.8, { isStorable: false })])
  expect(JSON.stringify(all.seeds)).toContain('"own"')
  expect(JSON.stringify(FederationVerdict.parse(toStorable(all, {})))).not.toContain('"own"')
})

it('names a node whose mean leaves out seeds', () => {
  const all = FederationVerdict.parse(
    addSeeds(toVerdict(0.9), [toVerdict(0.8), toVerdict(0.8, { nodes: [] })]),
  )
  expect(describeVerdict(all).notes).toContain('Some nodes have a score with fewer of the seeds: a (2).')
})
