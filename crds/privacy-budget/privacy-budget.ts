// PrivacyBudget: limits the privacy loss of one data set over all campaigns. The account is a top-level field and not
// part of the status, because backup tools drop the status.
import * as z from 'zod'
import { ORDERS } from '#federation/privacy/accountant.ts'
import { BOUNDS } from '#federation/privacy/settings.ts'
import { ATOMIC, Conditions, ObjectName, ObservedGeneration } from '../common/kubernetes.ts'
import { required, rule, validations } from '../common/rules.ts'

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
        "What the budget protects. This decides which privacy.guarantee a campaign on the data set needs. Nodes: all data of one node. Campaigns need a guarantee of type Nodes. Rows: one sample. Campaigns need type Nodes, or type Rows without rows.groupBy. Groups: all rows of one group, such as a patient, on a node. Campaigns need type Rows, with rows.groupBy equal to the budget's groupBy. Immutable.",
      ),
    groupBy: GroupBy.describe(
      "The columns that identify a group, such as a patient's ID. Only for `protects: Groups`. Immutable.",
    ),
    epsilon: z.number().gt(0).max(1000).describe('Limit of the privacy loss of all campaigns together.'),
    delta: BOUNDS.delta.describe(
      "Accepted probability that the privacy loss exceeds `epsilon`. The operator uses this value, not each campaign's own delta, to compute the total privacy loss.",
    ),
  })
  .meta(
    validations(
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
        'For type Rows: true if one row can affect both training and evaluation, as with a Tail split. The privacy losses of training and evaluation then add up.',
      ),
  })
  .describe("The campaign's noise settings, which determine the privacy loss of each round.")

const Entry = z.object({
  campaign: z.string().max(253).describe('Name of the FederatedRound.'),
  uid: z.string().max(64).describe('UID that the FederatedRound had when it ran.'),
  createdAt: z.iso.datetime().describe('When the FederatedRound was created.'),
  model: z.string().max(253).optional().describe("Name of the campaign's EdgeModel."),
  mechanism: Mechanism,
  reserved: count('Number of rounds reserved for the campaign, spent or not. All count against the limit.'),
  spent: count(
    'Number of rounds that the campaign has used. With type Nodes, a round is spent when the hub merges it, and again if the hub repeats the merge. With type Rows, it is spent when the hub assigns it to the nodes.',
  ),
  lastRound: count('Number of the round that was charged last.'),
  lastRun: z
    .string()
    .max(64)
    .optional()
    .describe(
      'For type Nodes: ID of the hub process that was allowed to merge the round in lastRound. A restarted hub has a new ID. If it merges that round again, the round is charged again.',
    ),
  closed: z
    .enum(['Settled', 'Unconfirmed'])
    .optional()
    .describe(
      'Set once the campaign is over. Settled: the rounds that it reserved but did not use were returned to the budget. Unconfirmed: the hub could not confirm how many rounds ran, so all reserved rounds count as spent.',
    ),
  knownSpent: count(
    'Number of rounds that were known to have run when the entry became Unconfirmed. More may have run, so the budget charges all reserved rounds instead of this number.',
  ).optional(),
})
export type Entry = z.output<typeof Entry>

const Folded = z
  .object({
    campaigns: count('Number of entries that were combined.'),
    rounds: count('Total spent rounds of the combined entries.'),
    createdUntil: z.iso.datetime().describe('The latest createdAt among the combined entries.'),
    curve: z
      .array(z.number().min(0))
      .min(ORDERS.length)
      .max(ORDERS.length)
      .describe('Privacy loss of the combined entries, as Rényi divergences of 75 orders from 2 to 1024.'),
  })
  .describe('Exact total of old campaigns that have ended. The 64 newest ended ones stay in `entries`.')

export const Account = z
  .object({
    formatVersion: z
      .int()
      .min(1)
      .describe(
        "Version of the account's format: 3 if the budget protects Groups, 2 if an entry has exchangesRows, otherwise 1. An operator that is too old to read the format starts no round on the data set.",
      ),
    revision: z.int().min(1).describe('Revision of the account. It must increase with every change.'),
    budgetUid: z
      .string()
      .max(64)
      .optional()
      .describe('UID that the PrivacyBudget had when the operator last wrote the account.'),
    groupBy: GroupBy.describe('The columns that identify the groups that this account protects.'),
    entries: z.array(Entry).max(MAX_ENTRIES).describe('One entry for each campaign, oldest first.'),
    folded: Folded.optional(),
  })
  // One entry in metadata.managedFields instead of one per field.
  .meta(ATOMIC)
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
      'The condition Ready is always present. Stalled appears while Ready is not True. AccountComplete and AccountConfirmed appear only while they are False.',
    ),
    epsilon: z
      .string()
      .max(32)
      .optional()
      .describe('Privacy loss of all reserved and spent rounds, rounded up. It counts against spec.epsilon.'),
    spentEpsilon: z
      .string()
      .max(32)
      .optional()
      .describe('Privacy loss of the spent rounds alone, rounded up.'),
    campaigns: count('Number of campaigns in account.entries and account.folded.').optional(),
  })
  .describe('Derived from the account.')
export type PrivacyBudgetStatus = z.output<typeof PrivacyBudgetStatus>
