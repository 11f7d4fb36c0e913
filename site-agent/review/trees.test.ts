// What a site's policy, approval, consent text, guard and log do with a campaign that grows trees.
import { describe, expect, it } from 'vitest'
import { TrainAssignment } from '#federation/wire/generated/tributary.ts'
import { describeTopics } from '../disclosure/topics.ts'
import { classifyUpload } from '../link/filter.ts'
import { toPolicy } from '../policy.ts'
import { anAssignment } from '../testing/assignments.ts'
import { toFacts } from '../testing/facts.ts'
import { checkAgainstProposal } from '../work/guard.ts'
import { getDecisionId } from './decisions.ts'
import { describeCampaign } from './describe.ts'
import { readProposal } from './proposal.ts'
import { checkRules } from './rules.ts'

const PLAIN = { histograms: 'Plain' }
const TREES = ['Training', 'Survey', 'Trees']
const ALL = [...TREES, 'PlainHistograms']

const assignTrees = (trees: object = {}, terms: object = {}, uid = 'c1') =>
  anAssignment({ trainer: { type: 'Trees', trees }, completion: { minUpdates: 5 } }, terms, uid)

function check(visits: object, trees: object): void {
  const { policy, proposal } = toFacts(assignTrees(trees), visits, { approval: 'Automatic' })
  checkRules(policy, proposal)
}

describe('a policy that approves automatically', () => {
  it.each([
    [
      {},
      {},
      'does not allow Trees on data set visits; its owner can list [Training, Survey, Trees] in datasets.visits.allow',
    ],
    [{ allow: ['Training', 'Survey', 'Statistics', 'Evaluation', 'Preflight'] }, {}, 'does not allow Trees'],
    [{ allow: ['Trees'] }, {}, 'does not allow Training on data set visits; its owner can list'],
    [{ allow: ['Training', 'Trees'] }, {}, 'does not allow Survey'],
    [{ allow: TREES }, PLAIN, 'list [Training, Survey, Trees, PlainHistograms] in datasets.visits.allow'],
    [{ allow: ['Training', 'Survey', 'PlainHistograms'] }, PLAIN, 'does not allow Trees'],
    [{ allow: ALL, require: { minMembers: 3 } }, PLAIN, 'requires trainer.trees.histograms Masked'],
    [{ allow: ALL, require: { minMembers: 4 } }, {}, 'trainer.trees.minMembers of at least 4'],
    [{ allow: ALL, require: { minCount: 1 } }, {}, '(require.minCount)'],
    [{ allow: ALL, require: { guarantee: 'Any' } }, {}, '(require.guarantee)'],
    [{ allow: ALL, require: { guarantee: 'Rows' } }, {}, '(require.guarantee)'],
    [{ allow: ALL, require: { maxEpsilon: 9 } }, {}, '(require.maxEpsilon)'],
    [{ allow: ALL, budget: { epsilon: 4, delta: 1e-5 } }, {}, '(budget)'],
  ])('with %j refuses the trees %j', (visits, trees, message) => {
    expect(() => check(visits, trees)).toThrow(message)
  })

  it.each([
    [{ allow: TREES }, {}],
    [{ allow: ALL }, {}],
    [{ allow: ALL }, PLAIN],
    [{ allow: TREES, require: { minMembers: 4 } }, { minMembers: 4 }],
  ])('with %j accepts the trees %j', (visits, trees) => {
    expect(() => check(visits, trees)).not.toThrow()
  })
})

it('a site without a policy file refuses trees', () => {
  const policy = toPolicy({ approval: 'EachCampaign' }, { visits: '/srv/v.csv' })
  expect(() => checkRules(policy, readProposal(assignTrees()))).toThrow('does not allow Trees')
})

it.each([
  [{}, {}, true],
  [{ depth: 5 }, {}, false],
  [{ learningRate: 0.1 }, {}, false],
  [{ bins: 65 }, {}, false],
  [{ minLeafRows: 19 }, {}, false],
  [{ l2: 2 }, {}, false],
  [{ minMembers: 4 }, {}, false],
  [PLAIN, {}, false],
  [{}, { rounds: 3 }, false],
])('an approval of trees and a later campaign with %j %j; covered: %s', (trees, terms, isCovered) => {
  const { dataset, policy } = toFacts(assignTrees())
  const [first, later] = [assignTrees(), assignTrees(trees, terms, 'c2')].map((assignment) =>
    getDecisionId(assignment, { model: 'm', dataset }, policy),
  )
  expect(later === first).toBe(isCovered)
})

describe('the guard of a masked campaign', () => {
  const toWork = (trees: object) => {
    const { local, transfer } = readProposal(assignTrees(trees)).plan.training
    return { kind: 'train', value: TrainAssignment.create({ round: 1, training: local, transfer }) } as const
  }
  const proposal = readProposal(assignTrees({ minMembers: 4 }))

  it('accepts the approved settings', () => {
    expect(() => checkAgainstProposal(toWork({ minMembers: 4 }), proposal)).not.toThrow()
  })

  it.each([
    [{ minMembers: 4, depth: 5 }, 'trees differs'],
    [{ minMembers: 3 }, 'transfer differs'],
    [PLAIN, 'transfer differs'],
  ])('rejects an assignment with %j', (trees, message) => {
    expect(() => checkAgainstProposal(toWork(trees), proposal)).toThrow(message)
  })
})

it.each([
  [{}, /a bin can hold one row.*groups of at least 3.*members stay the same.*its own members/s],
  [PLAIN, /unmasked.*a bin can hold one row.*rebuild much of the site's binned rows/s],
])('the consent text for %j says what histograms reveal', (trees, pattern) => {
  const text = describeCampaign(toFacts(assignTrees(trees))).join('\n')
  expect(text).toMatch(pattern)
  expect(text).not.toMatch(/parameters|optimizer|epochs/)
})

it("logs an upload as histograms, and never sends a masked campaign's without masks", () => {
  const toWording = (trees: object) =>
    ({
      messages: 'Full',
      hidden: [],
      topics: [...describeTopics(toFacts(assignTrees(trees))).keys()],
    }) as const
  expect(classifyUpload(false, toWording(PLAIN))).toBe('histograms')
  expect(classifyUpload(true, toWording({}))).toBe('maskedHistograms')
  expect(() => classifyUpload(false, toWording({}))).toThrow('masks its updates')
})
