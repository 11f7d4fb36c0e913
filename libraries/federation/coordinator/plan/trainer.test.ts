import { describe, expect, it } from 'vitest'
import type { CampaignPlan, TrainingPlan } from '../../wire/generated/tributary.ts'
import { campaignPlan, containerTraining } from '../testing/plans.ts'
import { assertSameCampaign, CampaignPlanSchema, validateCampaignPlan } from './plan.ts'
import { getTrainer } from '../planned-trainer.ts'

const EVALUATION: Partial<CampaignPlan> = { task: { kind: { $case: 'evaluation', value: { version: 0 } } } }
const check = (training: TrainingPlan, changes: Partial<CampaignPlan> = {}) =>
  validateCampaignPlan(campaignPlan({ training, ...changes }))

describe('a plan with a container trainer', () => {
  it.each([
    { name: 'training', changes: {} },
    { name: 'an Evaluation task', changes: EVALUATION },
  ])('keeps the settings for $name, also once it is persisted', ({ changes }) => {
    const plan = check(containerTraining({ config: { a: '1' }, newer: true }), changes)
    expect(plan.training).toMatchObject({ training: '{}', local: { learningRate: 0.1, seed: 1 } })
    expect(getTrainer(plan)).toMatchObject({ config: { a: '1' }, startTimeoutSeconds: 300, newer: true })
    const stored = JSON.stringify(plan)
    expect(JSON.stringify(CampaignPlanSchema.parse(JSON.parse(stored)))).toBe(stored)
  })

  it('accepts the largest config of a manifest', () => {
    const config = Object.fromEntries(Array.from({ length: 64 }, (_, at) => [`key${at}`, '"'.repeat(4096)]))
    expect(getTrainer(check(containerTraining({ config })))?.config).toEqual(config)
  })

  it.each<{ said: string; changes: Partial<TrainingPlan> }>([
    {
      said: 'training.strategy: FedProx changes the local',
      changes: { strategy: '{"type":"FedProx","mu":0}' },
    },
    { said: 'training.strategy: Scaffold changes the local', changes: { strategy: '{"type":"Scaffold"}' } },
    {
      said: 'training.strategy: FedDyn changes the local',
      changes: { strategy: '{"type":"FedDyn","alpha":1}' },
    },
    { said: 'training.strategy: is not JSON', changes: { strategy: '' } },
    { said: 'training.personalization: must be absent', changes: { personalization: '{"type":"Ditto"}' } },
    {
      said: 'training.survey: must be absent',
      changes: { survey: { minimumSamples: 1, columns: 1, classes: 0 } },
    },
    { said: 'training.training: must be {}', changes: { training: '{"batchSize":8}' } },
  ])('is rejected: $said', ({ said, changes }) => {
    expect(() => check(containerTraining({}, changes))).toThrow(said)
  })

  it.each([{}, EVALUATION])('is rejected with settings of another version (%j)', (changes) => {
    expect(() => check(containerTraining({ version: 2 as never }), changes)).toThrow(
      'training.local.trainer.version',
    )
  })

  it('is rejected for a Statistics task', () => {
    const request = JSON.stringify({ columns: [{ name: 'a' }], minimumSamples: 1 })
    const task = { kind: { $case: 'statistics', value: { request } } } as const
    expect(() => check(containerTraining(), { task, modelUid: '' })).toThrow(
      'a Statistics task runs no trainer',
    )
  })

  it('cannot change its trainer', () => {
    const before = check(containerTraining())
    const after = check(containerTraining({ config: { a: '1' } }))
    expect(() => assertSameCampaign(before, after)).toThrow('cannot change')
  })
})

describe('a plan for the built-in engine', () => {
  it('still needs a training configuration', () => {
    const { local, ...training } = containerTraining()
    expect(() => check({ ...training, local: local && { ...local, trainer: undefined } })).toThrow(
      'training.training.loss',
    )
  })

  it.each([{}, EVALUATION])('is persisted without the new field (%j)', (changes) => {
    expect(JSON.stringify(validateCampaignPlan(campaignPlan(changes)))).not.toContain('trainer')
  })
})
