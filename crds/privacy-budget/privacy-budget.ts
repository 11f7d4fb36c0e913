// PrivacyBudget: limits the privacy loss of one data set over all campaigns. The account is a top-level field and not
// part of the status, because backup tools drop the status.
import * as z from 'zod'
import { ORDERS } from '#federation/privacy/accountant.ts'
import { BOUNDS } from '#federation/privacy/settings.ts'
import { Conditions, ObjectName, ObservedGeneration } from '../common/kubernetes.ts'
import { immutable, required, rule, validations } from '../common/rules.ts'

/** The newest format that this release can read. */
export const ACCOUNT_FORMAT = 3
/** That of every budget for groups, and of no other. Release 0.4.0 starts no round against it. */
export const GROUPS_FORMAT = 3
export const MAX_ENTRIES = 256

const GroupBy = BOUNDS.groupBy.meta({ 'x-kubernetes-list-type': 'set' }).optional()

export const PrivacyBudgetSpec = z
  .object({
    dataset: ObjectName.describe("Name of the data set in this namespace's DeviceProfiles. Immutable."),
    protects: z
      .enum(['Nodes', 'Rows', 'Groups'])
      .describe(
        'Nodes: all data of one node; admits only guarantees of type Nodes. Rows: one sample; admits both types, without rows.groupBy. Groups: all rows of one group at a node; admits only the same groupBy. Immutable.',
      ),
    groupBy: GroupBy.describe(
      "With Groups, the columns that identify a group, such as a patient's ID. Immutable.",
    ),
    epsilon: z.number().gt(0).max(1000).describe('Limit of the privacy loss of all campaigns together.'),
    delta: BOUNDS.delta.describe(
      'Probability that the bound fails. The epsilon of the account is computed for this delta.',
    ),
  })
  .meta(
    validations(
      immutable('PrivacyBudget', 'dataset'),
      immutable('PrivacyBudget', 'protects'),
      required(
        'groupBy',
        "self.protects != 'Groups'",
        'protects: Groups needs the columns that identify a group',
      ),
      rule("!has(self.groupBy) || self.protects == 'Groups'", 'groupBy needs protects: Groups', {
        fieldPath: '.groupBy',
      }),
    ),
  )
  .describe("The limit, written by the data's owner.")
export type PrivacyBudgetSpec = z.output<typeof PrivacyBudgetSpec>

const count = (description: string): z.ZodInt => z.int().min(0).describe(description)
const multiplier = z.number().gt(0)

const Mechanism = z
  .object({
    type: z.enum(['Nodes', 'Rows']).describe('Type of the guarantee.'),
    noiseMultiplier: multiplier.describe('Of one round (Nodes) or of one training step (Rows).'),
    samplingRate: z.number().gt(0).max(1).optional().describe('Rows: share of the rows in one step.'),
    stepsPerRound: z.int().min(1).optional().describe('Rows: training steps in one round.'),
    evaluationNoiseMultiplier: multiplier.optional().describe('Rows: noise multiplier of one evaluation.'),
    exchangesRows: z
      .boolean()
      .optional()
      .describe('Rows: the costs of training and evaluation add up, as with a Tail split.'),
  })
  .describe('The noise, from which the cost of a round follows.')

const Entry = z.object({
  campaign: z.string().max(253).describe('Name of the FederatedRound.'),
  uid: z.string().max(64).describe('UID under which it ran.'),
  createdAt: z.iso.datetime().describe('When it was created.'),
  model: z.string().max(253).optional().describe('Name of its EdgeModel.'),
  mechanism: Mechanism,
  reserved: count('Rounds that count against the limit, including the spent ones.'),
  spent: count('Rounds that were merged (Nodes) or assigned (Rows). A repeated round counts again.'),
  lastRound: count('Number of the round that was charged last.'),
  lastRun: z.string().max(64).optional().describe('Nodes: the run of the hub that was allowed to merge it.'),
  closed: z
    .enum(['Settled', 'Unconfirmed'])
    .optional()
    .describe(
      'Set once the campaign is over. Settled: unused rounds were returned. Unconfirmed: the hub could not confirm them, so all reserved rounds count as spent.',
    ),
  knownSpent: count(
    'Rounds that were known to be spent when the entry became Unconfirmed. More may have run, so this changes no epsilon.',
  ).optional(),
})
export type Entry = z.output<typeof Entry>

const Folded = z
  .object({
    campaigns: count('Number of folded entries.'),
    rounds: count('Their spent rounds.'),
    createdUntil: z.iso.datetime().describe('The latest createdAt among them.'),
    curve: z
      .array(z.number().min(0))
      .min(ORDERS.length)
      .max(ORDERS.length)
      .describe('The sum of their Rényi divergences at the orders 2 to 64 and at 12 more up to 1024.'),
  })
  .describe('Old closed entries, combined without loss of precision. The last 64 closed entries stay apart.')

export const Account = z
  .object({
    formatVersion: z
      .int()
      .min(1)
      .describe(
        'Version of this format: 3 for Groups, 2 if an entry has exchangesRows, otherwise 1. The operator starts no round against a newer one.',
      ),
    revision: z.int().min(1).describe('Must increase with every change.'),
    budgetUid: z
      .string()
      .max(64)
      .optional()
      .describe('UID of the PrivacyBudget when the operator last wrote this.'),
    groupBy: GroupBy.describe('The groups that the account is about.'),
    entries: z.array(Entry).max(MAX_ENTRIES).describe('One entry for each campaign, oldest first.'),
    folded: Folded.optional(),
  })
  // One entry in metadata.managedFields instead of one per field.
  .meta({ 'x-kubernetes-map-type': 'atomic' })
  .describe('What campaigns have reserved and spent. Written by the operator; leave it out of manifests.')
export type Account = z.output<typeof Account>

/** Without these, `kubectl replace` or an old backup would silently refund what was spent. */
export const accountRules = [
  rule(
    '!has(oldSelf.account) || has(self.account)',
    'account records what was spent and cannot be removed: change the spec with kubectl apply, edit or patch instead of replace',
    { fieldPath: '.account' },
  ),
  rule(
    '!has(oldSelf.account) || !has(self.account) || self.account.revision > oldSelf.account.revision || self.account == oldSelf.account',
    'account cannot be replaced by an older copy: leave it out of the manifest, or raise account.revision to correct it on purpose',
    { fieldPath: '.account' },
  ),
  // This also stops an operator of 0.4.0 during an upgrade, which would charge a budget for groups like one for nodes.
  rule(
    `!has(self.account) || self.account.formatVersion > ${GROUPS_FORMAT} || ((self.account.formatVersion == ${GROUPS_FORMAT} || self.spec.protects != 'Groups') && (!has(self.account.groupBy) || (has(self.spec.groupBy) && self.account.groupBy == self.spec.groupBy)))`,
    'account is about another unit than spec.protects and spec.groupBy: leave it out of the manifest',
    { fieldPath: '.account' },
  ),
]

export const PrivacyBudgetStatus = z
  .object({
    observedGeneration: ObservedGeneration,
    conditions: Conditions.optional().describe(
      'Ready, Stalled while it is not, and AccountComplete and AccountConfirmed while they are False.',
    ),
    epsilon: z
      .string()
      .max(32)
      .optional()
      .describe('Privacy loss of all reserved and spent rounds, rounded up. This counts against the limit.'),
    spentEpsilon: z
      .string()
      .max(32)
      .optional()
      .describe('Privacy loss of the spent rounds alone, rounded up.'),
    campaigns: count('Campaigns in the account, including folded ones.').optional(),
  })
  .describe('Derived from the account.')
export type PrivacyBudgetStatus = z.output<typeof PrivacyBudgetStatus>
