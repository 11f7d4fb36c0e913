// spec.evaluators of a FederatedRound, and the forms in which their scores are shown.
import * as z from 'zod'
import { ObjectName } from '../common/kubernetes.ts'
import { type Rule, rule } from '../common/rules.ts'
import { count, MAX_NOTES, Metrics } from './results.ts'

export const Evaluators = z
  .object({
    profiles: z
      .array(ObjectName)
      .min(1)
      .max(32)
      .meta({ 'x-kubernetes-list-type': 'set' })
      .describe(
        "DeviceProfiles in the same namespace. Their nodes and sites never train in this campaign, even if a participants' profile selects them too.",
      ),
    dataset: ObjectName.optional().describe(
      'Name of the data set in these profiles. It must have no PrivacyBudget. Default: spec.dataset.',
    ),
    chooseRound: z
      .boolean()
      .optional()
      .describe("If true, until and BestRound use the evaluators' metrics instead of the held-out ones."),
    mustImprove: z
      .boolean()
      .optional()
      .describe(
        "If true, a round is published only if its until.metric, or else its loss, beats that of the base version on the evaluators' data. If either score is missing, the round is not published.",
      ),
    unprotected: z
      .boolean()
      .optional()
      .describe(
        "Must be true with spec.privacy. It confirms that no protection covers the evaluators' data.",
      ),
  })
  .describe("Nodes that never train, and score each round's model on all their rows.")

const NONE = '!has(self.evaluators)'
const isSet = (field: string): string => `(has(self.evaluators.${field}) && self.evaluators.${field})`

export const evaluatorRules: Rule[] = [
  rule(
    `${NONE} || !self.evaluators.profiles.exists(p, p in self.participants.profiles)`,
    'a profile cannot both train and only evaluate: remove it from participants.profiles or from evaluators.profiles',
    { fieldPath: '.evaluators.profiles' },
  ),
  rule(
    `${NONE} || !has(self.privacy) || ${isSet('unprotected')}`,
    "privacy does not cover the evaluators' data, whose exact metrics reach the hub: set evaluators.unprotected to true, or remove evaluators",
    { fieldPath: '.evaluators' },
  ),
  rule(
    `${NONE} || !${isSet('mustImprove')} || self.publish != 'Never'`,
    'evaluators.mustImprove decides whether a round is published: remove it, or change publish',
    { fieldPath: '.evaluators.mustImprove', value: 'self.publish' },
  ),
]

export const EvaluatorScores = z
  .object({
    nodes: count('Evaluators whose samples are in the metrics.'),
    expected: count('Evaluators that the campaign had.'),
    samples: count('Samples behind the metrics.'),
    metrics: Metrics.describe("Metrics of the merged model over all of these evaluators' samples."),
    partial: z
      .boolean()
      .optional()
      .describe(
        "True if an evaluator's score is missing or its data has changed. chooseRound and mustImprove then do not use these metrics.",
      ),
  })
  .describe('The scores of the nodes that only evaluate.')
export type EvaluatorScores = z.output<typeof EvaluatorScores>

export const EvaluatorsStatus = EvaluatorScores.extend({
  round: count('The round that was scored.'),
  metricName: z.string().max(63).describe('The metric that decides: until.metric, or else loss.'),
  base: Metrics.optional().describe('Metrics of the base version on the same samples.'),
  improved: z
    .boolean()
    .optional()
    .describe('Whether the round beats the base version in metricName. Unset if either score is missing.'),
  choseRound: z
    .boolean()
    .optional()
    .describe('True if until or BestRound used these samples, which makes the metrics slightly optimistic.'),
  skipped: z
    .record(z.string().max(63), z.int().min(0))
    .meta({ maxProperties: 64 })
    .optional()
    .describe('Rows or samples that the evaluators left out, by reason, as in status.data.'),
  notes: z
    .array(z.string().max(512))
    .max(MAX_NOTES)
    .optional()
    .describe("Metrics that are undefined, and notes on the evaluators' data."),
}).describe(
  "The evaluators' scores of the newest finished round. If the campaign has chosen an earlier round as its result, they describe that round instead.",
)
export type EvaluatorsStatus = z.output<typeof EvaluatorsStatus>
