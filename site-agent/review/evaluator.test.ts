// What a site's policy, consent text and guard do with the role of an evaluator.
import { expect, it } from 'vitest'
import { EvaluateAssignment, TrainAssignment } from '#federation/wire/generated/tributary.ts'
import { describeTopics } from '../disclosure/topics.ts'
import { anAssignment, ROWS_SPEC } from '../testing/assignments.ts'
import { toFacts } from '../testing/facts.ts'
import { checkAgainstProposal } from '../work/guard.ts'
import { readProposal } from './proposal.ts'
import { checkRules, getOwnMinCount } from './rules.ts'
import { summarizeCampaign } from './summary.ts'

// The campaign's own guarantee would satisfy the policies below if the site took part in the training.
const ASSIGNMENT = anAssignment(ROWS_SPEC, { isEvaluator: true })

it.each([
  [{ budget: { epsilon: 9, delta: 1e-5 } }, "has budget, but no protection covers an evaluator's data"],
  [{ require: { guarantee: 'Any' } }, 'has require.guarantee'],
  [{ require: { maxEpsilon: 9 } }, 'has require.maxEpsilon'],
  [{ require: { minMembers: 3 } }, 'has require.minMembers'],
  [{ require: { minCount: 21 } }, 'survey.minSamples of at least 21'],
  [{ allow: ['Training'] }, 'does not allow Evaluation'],
])('refuses the role under %j', (visits, message) => {
  const { policy, proposal } = toFacts(ASSIGNMENT, visits)
  expect(() => checkRules(policy, proposal)).toThrow(message)
})

it("names the role, keeps the site's floor, and promises no noise", () => {
  const facts = toFacts(ASSIGNMENT, { allow: ['Evaluation'], require: { minCount: 10 } })
  expect(getOwnMinCount(checkRules(facts.policy, facts.proposal).dataset, facts.proposal)).toBe(10)
  const text = summarizeCampaign(facts).start.join('\n')
  expect(text).toContain('your site to be an evaluator: it never trains')
  expect(text).toContain('Your site adds no noise')
  const topics = describeTopics(facts)
  expect(topics.get('metrics')).toContain('each round, on all samples, from 10 samples on')
  expect([...topics.keys()].filter((topic) => ['update', 'training', 'survey'].includes(topic))).toEqual([])
})

it('admits only evaluations of all rows, and round 0 only for an evaluator', () => {
  const evaluator = readProposal(ASSIGNMENT)
  const participant = readProposal(anAssignment())
  const evaluate = (round: number, { plan }: typeof evaluator) =>
    ({
      kind: 'evaluate',
      value: EvaluateAssignment.fromPartial({ round, training: plan.training.local }),
    }) as const
  const train = { kind: 'train', value: TrainAssignment.fromPartial({ round: 1 }) } as const
  expect(() => checkAgainstProposal(evaluate(0, evaluator), evaluator)).not.toThrow()
  expect(() => checkAgainstProposal(evaluate(3, evaluator), evaluator)).toThrow('at most 2')
  expect(() => checkAgainstProposal(evaluate(1, participant), evaluator)).toThrow('holdoutFraction differs')
  expect(() => checkAgainstProposal(train, evaluator)).toThrow('no work of the kind train')
  expect(() => checkAgainstProposal(evaluate(0, participant), participant)).toThrow('only an evaluator')
})
