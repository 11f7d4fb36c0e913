/*
 * Learning-rate schedules. Rounds start at 1. The rate is never 0: multiplicative decay is clamped, and Cosine and
 * Linear would reach their minimum only after the last round (as in torch.optim.lr_scheduler).
 */
import * as z from 'zod'
import { choiceSchema, type ChoiceTable } from '../choice.ts'

/** The smallest normal float32. Graphs take the rate as float32, where smaller values lose precision and underflow. */
export const MIN_LEARNING_RATE = 2 ** -126

const factor = z.number().gt(0).max(1)
const minimumFactor = z
  .number()
  .min(0)
  .lt(1)
  .default(0)
  .describe(
    'Where the decay ends, as a fraction of optimizer.learningRate. With 0.1, the learning rate of the last round is slightly above a tenth of optimizer.learningRate.',
  )

export const SCHEDULES = {
  Constant: { parameters: {} },
  Step: {
    parameters: {
      everyRounds: z.int().min(1).max(100000).describe('Number of rounds between decays.'),
      factor: factor.describe('Multiplier applied to the learning rate at each decay.'),
    },
  },
  Exponential: {
    parameters: { factor: factor.describe('Multiplier applied to the learning rate after each round.') },
  },
  /** Cosine annealing (Loshchilov and Hutter, 2017). */
  Cosine: { parameters: { minimumFactor } },
  Linear: { parameters: { minimumFactor } },
} as const satisfies ChoiceTable

export const warmupRounds = z
  .int()
  .min(0)
  .max(100000)
  .default(0)
  .describe('Number of initial rounds in which the learning rate increases linearly.')

export const LearningRateSchedule = choiceSchema(SCHEDULES, { warmupRounds })
export type LearningRateSchedule = z.infer<typeof LearningRateSchedule>

/** Never returns less than min(`base`, MIN_LEARNING_RATE). Cosine and Linear stop decaying after `rounds`. */
export function learningRateAt(
  schedule: LearningRateSchedule,
  base: number,
  round: number,
  rounds: number,
): number {
  const { warmupRounds } = schedule
  if (!Number.isInteger(round) || round < 1) throw new RangeError(`round is ${round}, expected 1 or more`)
  if (round <= warmupRounds) return (base * round) / (warmupRounds + 1)
  const passed = round - warmupRounds - 1
  const decayRounds = Math.max(1, rounds - warmupRounds)
  const rate = base * decay(schedule, passed, Math.min(passed, decayRounds - 1) / decayRounds)
  return Math.max(rate, Math.min(base, MIN_LEARNING_RATE))
}

/** `progress` is 0 in the first round after warm-up. It would reach 1 one round after the final round. */
function decay(schedule: LearningRateSchedule, passed: number, progress: number): number {
  switch (schedule.type) {
    case 'Constant':
      return 1
    case 'Step':
      return schedule.factor ** Math.floor(passed / schedule.everyRounds)
    case 'Exponential':
      return schedule.factor ** passed
    case 'Cosine':
      return interpolate(schedule.minimumFactor, (1 + Math.cos(Math.PI * progress)) / 2)
    case 'Linear':
      return interpolate(schedule.minimumFactor, 1 - progress)
  }
}

function interpolate(minimum: number, share: number): number {
  return minimum + (1 - minimum) * share
}
