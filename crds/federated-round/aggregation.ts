// spec.aggregation of a FederatedRound. The strategies come from federation/aggregation. Each strategy needs a minimum
// number of updates. The rules here check that minimum on apply, and the hub checks it again.
import * as z from 'zod'
import { type CountBound, STRATEGIES } from '#federation/aggregation/configuration.ts'
import { formatBound, MAX_PAIRWISE_UPDATES } from '#federation/aggregation/preconditions.ts'
import { BOUNDS, CLIPPINGS } from '#federation/privacy/settings.ts'
import {
  hasDefaults,
  describeTypes,
  memberName,
  memberRules,
  memberSchemas,
  typeEnum,
  typesWithMember,
} from '../common/unions.ts'
import { celList, rule, validations, type Rule } from '../common/rules.ts'
import { AND_PER_ROUND, QUORUM_LIMIT } from './completion.ts'

/** Types that have defaults come first. The API server reports errors in the order of this list. */
const inOrder = typesWithMember(STRATEGIES).toSorted(
  (a, b) => Number(hasDefaults(STRATEGIES, b)) - Number(hasDefaults(STRATEGIES, a)),
)

const Clipping = z
  .object({
    type: typeEnum(CLIPPINGS).describe(describeTypes(CLIPPINGS)),
    adaptive: z.object(CLIPPINGS.Adaptive.parameters).optional().describe('Settings for type Adaptive.'),
    fixed: z.object(CLIPPINGS.Fixed.parameters).optional().describe('Settings for type Fixed.'),
  })
  .meta(validations(...memberRules(CLIPPINGS)))
  .describe(
    'Limits the influence of one node by scaling large updates down to a maximum norm. The norm is computed over the whole update, including running statistics such as those of BatchNormalization. An update that was trained for round 3 and arrives in round 5 is clipped to the norm of round 3. Default: no clipping.',
  )

export const Aggregation = z
  .object({
    strategy: z
      .object({
        type: typeEnum(STRATEGIES).default('FedAvg').describe(describeTypes(STRATEGIES)),
        ...memberSchemas(STRATEGIES),
      })
      .meta(validations(...memberRules(STRATEGIES, inOrder)))
      .prefault({})
      .describe('Aggregation strategy; docs/reference/api.md explains how to choose one.'),
    clipping: Clipping.optional(),
    maxSamples: BOUNDS.maxSamples
      .optional()
      .describe(
        "Limits an update's weight in the merge, which is its number of samples. If a node reports more samples than this, only this many count. Unlimited if unset.",
      ),
  })
  .prefault({})
  .describe('How updates are merged. Immutable.')

const strategy = 'self.aggregation.strategy'
export const strategyType = `${strategy}.type`
const buffer = `${strategy}.fedBuff`

/** Requires the quorum to be at least the strategy's minimum number of updates. */
function quorumRule(type: string, bound: CountBound): Rule {
  const member = `${strategy}.${memberName(type)}`
  const needed = formatBound(bound, (parameter) => `${member}.${parameter}`)
  return rule(
    `${strategyType} != '${type}' || !has(${member}) || ${QUORUM_LIMIT} >= ${needed}`,
    `completion.minUpdates is too low for ${type}: it needs at least ${formatBound(bound)} updates${AND_PER_ROUND}`,
    { fieldPath: '.completion.minUpdates' },
  )
}

const rows = Object.entries(STRATEGIES)
const comparing = rows.flatMap(([type, { comparesUpdates }]) => (comparesUpdates ? [type] : []))

/** With these strategies, an edge controller may send one sum instead of each node's update. */
const summable = rows.flatMap(([type, { allowsTiers }]) => (allowsTiers ? [type] : []))

/** The strategies that accept sums, as a CEL test and as a list of names for messages. */
export const acceptsSums = { cel: `${strategyType} in ${celList(summable)}`, types: summable.join(', ') }

/** Ensures that the strategy can merge every round that reaches its quorum. */
export const aggregationRules: Rule[] = [
  ...rows.flatMap(([type, { minUpdates = [] }]) => minUpdates.map((bound) => quorumRule(type, bound))),
  rule(
    `!(${strategyType} in ${celList(comparing)}) || (has(self.participants.perRound) && self.participants.perRound <= ${MAX_PAIRWISE_UPDATES})`,
    `a strategy that compares updates pairwise requires participants.perRound of at most ${MAX_PAIRWISE_UPDATES}`,
    { fieldPath: '.participants.perRound', value: strategyType },
  ),
  rule(
    `${strategyType} != 'FedBuff' || !has(${buffer}) || !has(self.completion.minUpdates) || self.completion.minUpdates <= ${buffer}.bufferSize`,
    'completion.minUpdates is too high for FedBuff: a round closes with fedBuff.bufferSize updates',
    { fieldPath: '.completion.minUpdates' },
  ),
  rule(
    `${strategyType} != 'FedBuff' || !has(${buffer}) || !has(self.participants.perRound) || ${buffer}.bufferSize <= self.participants.perRound`,
    'participants.perRound is too low for FedBuff: it must be at least fedBuff.bufferSize',
    { fieldPath: '.participants.perRound' },
  ),
  rule(
    `${strategyType} != 'Scaffold' || !has(self.training) || self.training.optimizer.type == 'SGD'`,
    'Scaffold requires training.optimizer.type SGD: its control variates are mean gradients',
    { fieldPath: '.training.optimizer.type', value: 'self.training.optimizer.type' },
  ),
]
