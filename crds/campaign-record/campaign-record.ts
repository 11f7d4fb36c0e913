// CampaignRecord: the lasting history of one campaign. Everything is in the spec, because a restore drops the status.
// No field holds a node name or a free-text message.
import * as z from 'zod'
import { CoverageColumn } from '../common/coverage-fields.ts'
import { ATOMIC, ObjectName } from '../common/kubernetes.ts'
import { EvaluatorsStatus } from '../federated-round/evaluators.ts'
import type { FederatedRoundSpec } from '../federated-round/federated-round.ts'
import { GuaranteeStatus } from '../federated-round/privacy-status.ts'
import {
  Baseline,
  BestStatus,
  ConfusionRow,
  count,
  HeldOutChangedIn,
  InitialStatus,
  MAX_CONFUSION_CLASSES,
} from '../federated-round/results.ts'
import { StatisticsStatus } from '../federated-round/statistics.ts'
import { RecordedRound } from '../round-summary/stored.ts'
import { Spread } from '../round-summary/summary.ts'
import { MAX_CLASS_NAME_LENGTH, MAX_OMITTED_FIELDS, MAX_RECORDED_ROUNDS } from './limits.ts'

/** Schemaless, so that a record outlives changes to the FederatedRound's schema and rules. */
const RecordedSpec = z.object({}).meta({ 'x-kubernetes-preserve-unknown-fields': true })

const Campaign = z.object({
  name: ObjectName.describe('Name of the FederatedRound.'),
  uid: z.string().max(64).describe('UID that the campaign had when it ran. A restore does not change it.'),
  createdAt: z.iso.datetime().describe('When the FederatedRound was created.'),
  task: z.string().max(32).describe('Training, Evaluation or Statistics.'),
  model: ObjectName.optional().describe("Name of the campaign's EdgeModel, which owns the record."),
  copyOf: ObjectName.optional().describe('For an automatic retraining, the campaign used as its template.'),
  spec: RecordedSpec.describe("The campaign's last spec, without the fields listed in omittedFields."),
  omittedFields: z
    .array(z.string().max(256))
    .max(MAX_OMITTED_FIELDS)
    .optional()
    .describe(
      'Fields left out of campaign.spec, because they could name a node or hold a secret, or because they were too large.',
    ),
})

const Best = BestStatus.extend({
  spread: Spread.optional().describe('How each metric varies between the nodes.'),
  confusion: z
    .array(
      ConfusionRow.extend({
        label: z
          .string()
          .max(MAX_CLASS_NAME_LENGTH)
          .describe(
            `Name of the class. A name of over ${MAX_CLASS_NAME_LENGTH} characters is cut and ends in an ellipsis.`,
          ),
      }),
    )
    .max(MAX_CONFUSION_CLASSES)
    .optional()
    .describe(`Confusion matrix. Omitted for more than ${MAX_CONFUSION_CLASSES} classes.`),
})

const Statistics = StatisticsStatus.omit({ zones: true, omittedZones: true }).extend({
  omittedZones: count(
    'Number of zones whose statistics were left out. A record never keeps statistics per zone, because they could describe a single node.',
  ).optional(),
  omittedGroups: count('Number of groups left out to keep the record small.').optional(),
  omittedColumns: count('Number of columns left out to keep the record small.').optional(),
})

export const CampaignRecordSpec = z
  .object({
    formatVersion: z
      .int()
      .min(1)
      .describe(
        "Version of the record's format: 1. The operator never rewrites a record with a newer format than it knows.",
      ),
    campaign: Campaign.describe('The FederatedRound.'),
    outcome: z
      .enum(['Running', 'Completed', 'Failed', 'Deleted'])
      .describe(
        'How the campaign ended. Running: it has not ended yet, which includes waiting and being suspended. Deleted: it was removed before it ended.',
      ),
    reason: z.string().max(64).optional().describe("Reason of the campaign's Complete or Failed condition."),
    startedAt: z.iso.datetime().describe('When round 1 started or, if unknown, campaign.createdAt.'),
    endedAt: z.iso.datetime().optional().describe('When the campaign ended. Omitted while it runs.'),
    updatedAt: z.iso.datetime().describe('When the operator last wrote the record.'),
    metric: z.string().max(32).optional().describe("METRIC column, as in the FederatedRound's status."),
    metricName: z.string().max(63).optional().describe('Name of the metric in the METRIC column.'),
    metricCoverage: CoverageColumn,
    baseVersion: count('Version of the EdgeModel that the campaign started from or evaluated.').optional(),
    modelVersion: z.string().max(16).optional().describe('Last version published, such as v3.'),
    publishedRound: z.int().min(1).optional().describe('Round that modelVersion was made from.'),
    roundCounts: z
      .object({
        finished: count('All finished rounds: kept + thinned + missing.'),
        kept: count('Rounds in this record.'),
        thinned: count('Rounds that were left out to keep the record within its size limits.'),
        missing: count('Rounds that were lost from the hub and the status before they were recorded.'),
        stride: z
          .int()
          .min(1)
          .describe(
            'The record keeps every Nth round, where N is this number. It also keeps the first, best and last round.',
          ),
      })
      .describe("How many of the campaign's rounds the record holds, and how many it lacks."),
    rounds: z.array(RecordedRound).max(MAX_RECORDED_ROUNDS).describe('The recorded rounds, oldest first.'),
    guarantee: GuaranteeStatus.optional(),
    initial: InitialStatus.optional(),
    baseline: Baseline.optional().describe(
      'A trivial predictor that the model should beat, with its most recent metrics.',
    ),
    evaluators: EvaluatorsStatus.omit({ notes: true })
      .optional()
      .describe("The evaluators' scores, as in the FederatedRound's status."),
    best: Best.optional().describe('The best round.'),
    heldOutChangedIn: HeldOutChangedIn.optional(),
    statistics: Statistics.optional().describe('Result of a Statistics task over all nodes.'),
  })
  // One entry in metadata.managedFields instead of one per field.
  .meta(ATOMIC)
  .describe('Written by the operator.')

export type CampaignRecordSpec = Omit<z.output<typeof CampaignRecordSpec>, 'campaign'> & {
  campaign: Omit<z.output<typeof Campaign>, 'spec'> & { spec: Partial<FederatedRoundSpec> }
}
