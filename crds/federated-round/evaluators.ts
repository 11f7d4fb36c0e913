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
        'DeviceProfiles in the same namespace that select the evaluators. These nodes and sites never train in this campaign, even if participants.profiles selects them too.',
      ),
    dataset: ObjectName.optional().describe(
      'The data set on which the evaluators score the model, as named in their DeviceProfiles. It must not have a PrivacyBudget. Default: spec.dataset.',
    ),
    chooseRound: z
      .boolean()
      .optional()
      .describe(
        "If true, the evaluators' metrics decide when spec.until stops the campaign, and which round is the best. Otherwise, the metrics on the participants' held-out samples decide.",
      ),
    mustImprove: z
      .boolean()
      .optional()
      .describe(
        "If true, a round is published only if it beats the version that the campaign started from. Both are scored on the evaluators' data by until.metric, or by loss if spec.until is unset. If either score is missing, the round is not published.",
      ),
    unprotected: z
      .boolean()
      .optional()
      .describe(
        "Must be true if spec.privacy is set. With it, you acknowledge that spec.privacy does not protect the evaluators' data.",
      ),
  })
  .describe("Nodes that never train. They score each round's model on all their rows.")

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
    nodes: count('Number of evaluators whose samples the metrics cover.'),
    expected: count('Number of evaluators that were expected to send a score.'),
    samples: count('Number of samples that the metrics cover.'),
    metrics: Metrics.describe('Metrics of the merged model on the samples of all evaluators together.'),
    partial: z
      .boolean()
      .optional()
      .describe(
        "True if an evaluator sent no score, or if an evaluator's data has changed. The campaign then does not use this round's scores for chooseRound or mustImprove.",
      ),
  })
  .describe('The scores of the nodes that only evaluate.')
export type EvaluatorScores = z.output<typeof EvaluatorScores>

export const EvaluatorsStatus = EvaluatorScores.extend({
  round: count('The round that was scored.'),
  metricName: z.string().max(63).describe('The metric for comparisons: until.metric if set, else loss.'),
  base: Metrics.optional().describe("Metrics of the campaign's starting version, on the same samples."),
  improved: z
    .boolean()
    .optional()
    .describe('Whether the round beats the starting version on metricName. Unset if either has no score.'),
  choseRound: z
    .boolean()
    .optional()
    .describe(
      "True if the evaluators' scores were used to pick the best round or to decide when to stop (spec.evaluators.chooseRound). The scores are then slightly optimistic.",
    ),
  skipped: z
    .record(z.string().max(63), z.int().min(0))
    .meta({ maxProperties: 64 })
    .optional()
    .describe('Number of rows or samples that the evaluators skipped, by reason, as in status.data.skipped.'),
  notes: z
    .array(z.string().max(512))
    .max(MAX_NOTES)
    .optional()
    .describe("Notes on the evaluators' data, and on metrics that could not be computed."),
}).describe(
  "The evaluators' scores for the newest finished round. If the campaign has chosen an earlier round as its result, the scores are for the chosen round.",
)
export type EvaluatorsStatus = z.output<typeof EvaluatorsStatus>
