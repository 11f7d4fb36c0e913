// spec.training.schedule of a FederatedRound: the learning rate per round. The formulas are in training/runtime.
import * as z from 'zod'
import { SCHEDULES, warmupRounds } from '#training/runtime/schedule.ts'
import { memberRules, memberSchemas, typeEnum } from '../common/unions.ts'
import { validations } from '../common/rules.ts'

export const Schedule = z
  .object({
    type: typeEnum(SCHEDULES)
      .default('Constant')
      .describe('Shape of the decay. Cosine follows Loshchilov and Hutter 2017.'),
    warmupRounds,
    ...memberSchemas(SCHEDULES),
  })
  .meta(validations(...memberRules(SCHEDULES)))
  .prefault({})
  .describe(
    'Per-round multiplier of optimizer.learningRate. Cosine and Linear end at the last of spec.rounds. A round keeps the rate that it started with.',
  )
