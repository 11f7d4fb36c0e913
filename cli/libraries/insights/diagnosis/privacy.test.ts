import { expect, it } from 'vitest'
import type { Campaign } from '../snapshot.ts'
import { summarize } from '../testing/diagnosis.ts'
import { at, campaign, condition, fleet, metadata } from '../testing/objects.ts'
import { diagnose } from './diagnose.ts'

const getNext = (...campaigns: Campaign[]) => diagnose(fleet({ campaigns }))[0]?.next

function lackingNodes(matchingNodes: number, requiredUpdates: number): Campaign {
  const details = { matchingNodes, requiredUpdates }
  return campaign({
    conditions: [{ ...condition('ParticipantsAvailable', 'False', 'NotEnoughNodes'), details }],
  })
}

it.each([
  [0, /type that the message names.* next was created since, but has not started/],
  [1, /^No action is needed: campaign next has started/],
])('says whether the successor of a failed campaign has started, in round %i', (round, want) => {
  const failed = campaign({ conditions: [condition('Failed', 'True', 'GuaranteeMissing')] })
  const next = { ...campaign({ round }), metadata: metadata('next', { creationTimestamp: at(15) }) }
  expect(getNext(failed, next)).toMatch(want)
})

it.each([
  [4, 'lower spec.privacy.secureAggregation.minMembers'],
  [5, 'lower spec.completion.minUpdates'],
])('names the limit that can be lowered for %i nodes and groups of 5', (nodes, want) => {
  const plain = lackingNodes(nodes, 6)
  const privacy = { secureAggregation: { minMembers: 5, maxChange: 1 } }
  expect(getNext({ ...plain, spec: { ...plain.spec, privacy } })).toContain(want)
})

it('names the settings of trees if two nodes cannot mask their histograms', () => {
  const plain = lackingNodes(2, 3)
  const next = getNext({ ...plain, spec: { ...plain.spec, trainer: { type: 'Trees' } } })
  expect(next).toMatch(/spec.trainer.trees.minMembers.*spec.trainer.trees.histograms Plain/)
})

it.each([
  [0, []],
  [30, ['Warning ChangesClamped FederatedRound']],
])('reports %i changes that were cut off', (clampedValues, want) => {
  const groups = [{ state: 'Summed', members: 3, counted: 3, clampedValues }]
  const conditions = [condition('Complete', 'True', 'RoundsDone')]
  const privacy = { secureAggregation: { groups, ungrouped: 0 } }
  expect(summarize({ campaigns: [campaign({ conditions, privacy })] })).toEqual(want)
})

it('gives no all-clear for a finished campaign with an outlier', () => {
  const conditions = [condition('Complete', 'True', 'RoundsDone')]
  const outliers = [{ node: 'west', round: 1, message: 'its values lie far outside' }]
  expect(summarize({ campaigns: [campaign({ conditions, outliers })] })).toEqual([
    'Warning Outlier FederatedRound',
  ])
})
