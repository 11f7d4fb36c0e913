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
        'The protected unit, which decides what guarantee a campaign needs. Nodes: all data of one node; needs a Nodes guarantee. Rows: one sample; needs a Nodes guarantee, or a Rows guarantee without rows.groupBy. Groups: all rows of one group at a node; needs a Rows guarantee with the same groupBy. Immutable.',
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
    noiseMultiplier: multiplier.describe('Noise multiplier per round (Nodes) or per training step (Rows).'),
    samplingRate: z.number().gt(0).max(1).optional().describe('For type Rows: share of rows in a step.'),
    stepsPerRound: z.int().min(1).optional().describe('For type Rows: training steps in one round.'),
    evaluationNoiseMultiplier: multiplier
      .optional()
      .describe('For type Rows: noise multiplier of one evaluation.'),
    exchangesRows: z
      .boolean()
      .optional()
      .describe(
        'For type Rows: true if one row can affect both training and evaluation, as with a Tail split. Their privacy losses then add up.',
      ),
  })
  .describe("The campaign's noise settings, which determine the privacy loss of each round.")

const Entry = z.object({
  campaign: z.string().max(253).describe('Name of the FederatedRound.'),
  uid: z.string().max(64).describe('UID that the FederatedRound had when it ran.'),
  createdAt: z.iso.datetime().describe('When it was created.'),
  model: z.string().max(253).optional().describe('Name of its EdgeModel.'),
  mechanism: Mechanism,
  reserved: count('Rounds that count against the limit, including the spent ones.'),
  spent: count('Rounds that were merged (Nodes) or assigned (Rows). A repeated round counts again.'),
  lastRound: count('Number of the round that was charged last.'),
  lastRun: z.string().max(64).optional().describe('For type Nodes: the hub run that may merge lastRound.'),
  closed: z
    .enum(['Settled', 'Unconfirmed'])
    .optional()
    .describe(
      'Set once the campaign is over. Settled: unused rounds were returned. Unconfirmed: the hub could not confirm how many rounds ran, so all reserved rounds count as spent.',
    ),
  knownSpent: count(
    "Rounds that were known to be spent when the entry became Unconfirmed. More may have run, so the account's epsilon does not use this number.",
  ).optional(),
})
export type Entry = z.output<typeof Entry>

const Folded = z
  .object({
    campaigns: count('Number of folded entries.'),
    rounds: count('Total spent rounds of the folded entries.'),
    createdUntil: z.iso.datetime().describe('The latest createdAt among the folded entries.'),
    curve: z
      .array(z.number().min(0))
      .min(ORDERS.length)
      .max(ORDERS.length)
      .describe('Summed Rényi divergences of the folded entries, at orders 2 to 64 and 12 more up to 1024.'),
  })
  .describe('Old closed entries, combined without loss of precision. The last 64 closed entries stay apart.')

export const Account = z
  .object({
    formatVersion: z
      .int()
      .min(1)
      .describe(
        "Version of the account's format: 3 if the budget protects Groups, 2 if an entry has exchangesRows, otherwise 1. The operator starts no round if the format is newer than it can read.",
      ),
    revision: z.int().min(1).describe('Revision of the account. It must increase with every change.'),
    budgetUid: z
      .string()
      .max(64)
      .optional()
      .describe('UID of the PrivacyBudget when the operator last wrote this.'),
    groupBy: GroupBy.describe('The columns that identify the groups that this account protects.'),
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
      'Ready is always present. Stalled appears while the budget is not Ready. AccountComplete and AccountConfirmed appear only while they are False.',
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
