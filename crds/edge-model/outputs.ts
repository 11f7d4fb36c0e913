// spec.outputs of an EdgeModel: the label that the model learns to predict.
import * as z from 'zod'
import { OUTPUT_KINDS } from '#training/data/output-kind.ts'
import { ObjectName } from '../common/kubernetes.ts'
import { DISTINCT_NUMBERS, rule, seconds, validations } from '../common/rules.ts'
import { Scale } from './inputs.ts'
import { LabelPadding, labelPaddingRule } from './padding.ts'

const Later = z
  .object({
    dataset: ObjectName.describe(
      "Name of the data set that has the labels, such as inspection results or work orders. It must be in the same DeviceProfile as the campaign's data set. Each of these two data sets must be either a sensor's readings, or a table with `time` and a `groupBy` that names the device.",
    ),
    withinSeconds: seconds(1, 31_536_000).describe(
      "How many seconds after a sample's end to look for its label in `later.dataset`. With 86400, a sample gets its label from the first row for the same device in the next 24 hours.",
    ),
    label: z
      .string()
      .min(1)
      .max(256)
      .optional()
      .describe(
        "Use this if `later.dataset` has no label column, such as a log of failures. With `label: fails`, a sample is labeled fails if the log has a row for its device within `withinSeconds`. Set it instead of the output's `column`.",
      ),
    otherwise: z
      .string()
      .min(1)
      .max(256)
      .optional()
      .describe(
        'The label of a sample for which later.dataset has no row within withinSeconds. Write it like the other labels, such as "0". If unset, such samples are skipped.',
      ),
  })
  .describe('Takes delayed labels from another data set. Samples without a label yet are not trained on.')

const RECONSTRUCTS = '(has(self.reconstruct) && self.reconstruct)'
const LABEL_FIELDS = ['column', 'ahead', 'steps', 'classes', 'below', 'later', 'scale', 'ignore']

const labelRules = [
  rule('!has(self.steps) || has(self.ahead)', 'requires ahead, the row of the first step: set ahead to 1', {
    fieldPath: '.steps',
  }),
  rule(
    "!has(self.scale) || !has(self.scale.type) || self.scale.type == 'None' || !(has(self.classes) || has(self.below))",
    'classes cannot be scaled: remove scale, or classes and below',
    { fieldPath: '.scale', value: 'self.scale.type' },
  ),
  ...LABEL_FIELDS.map((field) =>
    rule(
      `!${RECONSTRUCTS} || !has(self.${field})`,
      'cannot be used with reconstruct, whose target is the scaled input: remove one of them',
      { fieldPath: `.${field}` },
    ),
  ),
  rule(`!has(self.anomalyQuantile) || ${RECONSTRUCTS}`, 'requires reconstruct: true', {
    fieldPath: '.anomalyQuantile',
  }),
  rule(
    "!has(self.holds) || self.holds != 'Values' || !(has(self.classes) || has(self.below))",
    'must be Logits or Probabilities with classes or below',
    { fieldPath: '.holds', value: 'self.holds' },
  ),
  rule(
    `!has(self.holds) || self.holds == 'Values' || !(${RECONSTRUCTS} || (has(self.scale) && has(self.scale.type) && self.scale.type != 'None'))`,
    'must be Values with scale or reconstruct',
    { fieldPath: '.holds', value: 'self.holds' },
  ),
]

const Output = z
  .object({
    column: z
      .string()
      .min(1)
      .max(256)
      .optional()
      .describe(
        "Column that has the label. If set, the data set's `labelColumns` is not used. The same column may also be an input. If the column holds an array, each element is a label.",
      ),
    holds: z
      .enum(OUTPUT_KINDS)
      .optional()
      .describe(
        "The kind of numbers that the model returns. Losses, metrics, rollout gates and the agent's output `predict` depend on it. Logits and Probabilities are scores for classes or for yes/no labels. Values are predicted quantities. If unset, it is inferred from the model's last operators, its loss and the range of its output.",
      ),
    ahead: z
      .int()
      .min(1)
      .max(100_000)
      .optional()
      .describe(
        'Forecast horizon: the label is taken this many rows after the last input row. If unset, the label is taken from the last input row.',
      ),
    steps: z
      .int()
      .min(1)
      .max(10_000)
      .optional()
      .describe(
        'Number of consecutive rows to forecast. With `ahead: 2` and `steps: 3`, the labels are 2, 3 and 4 rows after the last input row. Default: 1.',
      ),
    classes: z
      .array(z.string().min(1).max(256))
      .min(2)
      .max(1024)
      .meta({ 'x-kubernetes-list-type': 'set' })
      .optional()
      .describe(
        'Names of the classes, in order from class 0. They are the values of the label column or, for images and recordings, the names of directories. A node rejects rows with any other value. If the label is a number that `below` turns into a class, this list only gives those classes their names.',
      ),
    below: z
      .array(z.number().min(-1e15).max(1e15))
      .min(1)
      .max(64)
      .meta(DISTINCT_NUMBERS)
      .optional()
      .describe(
        'Thresholds that turn a numeric label into a class. With [0.67, 0.4], a value of at least 0.67 is class 0, a value below 0.67 is class 1, and a value below 0.4 is class 2.',
      ),
    later: Later.optional(),
    scale: Scale.optional().describe(
      'Scaling of numeric labels. If a label has several values, they share one scale. The model learns in scaled units and predicts in the original units.',
    ),
    ignore: z
      .array(z.number().min(-1e15).max(1e15))
      .min(1)
      .max(64)
      .meta(DISTINCT_NUMBERS)
      .optional()
      .describe(
        'Label values that count in neither loss nor metrics, such as -100 for padding or 255 for unlabeled pixels. They are compared with the label before `below` turns it into a class. A sample whose labels are all ignored is skipped.',
      ),
    padding: LabelPadding.optional(),
    reconstruct: z
      .boolean()
      .optional()
      .describe(
        'Trains an autoencoder: the scaled input is the target, and no label column is read. The model gains the output anomaly_score.',
      ),
    anomalyQuantile: z
      .number()
      .gt(0)
      .lt(1)
      .optional()
      .describe(
        "Sets the anomaly threshold of a model with `reconstruct`. The threshold is this quantile of the anomaly scores of all nodes' held-out samples. A sample with a higher score is an anomaly. Default: 0.99.",
      ),
  })
  .meta(
    validations(
      rule(
        '!has(self.later) || (has(self.column) != has(self.later.label) && !has(self.ahead))',
        'later requires column (its name in the other data set) or else later.label, and cannot be used with ahead',
        { fieldPath: '.later' },
      ),
      rule(
        '!has(self.later) || !has(self.later.label) || (has(self.later.otherwise) && self.later.otherwise != self.later.label)',
        'label requires a different otherwise, or all samples would have one label',
        { fieldPath: '.later' },
      ),
      rule(
        '!has(self.below) || !has(self.classes) || self.classes.size() == self.below.size() + 1',
        'must have one more entry than below',
        { fieldPath: '.classes' },
      ),
      labelPaddingRule,
      ...labelRules,
    ),
  )
  .describe('Meaning of the model output.')

export const Outputs = z
  .array(Output)
  .min(1)
  .max(1)
  .meta({ 'x-kubernetes-list-type': 'atomic' })
  .describe(
    "Says how the data becomes labels. Immutable. If unset, the labels are the numbers in the data set's labelColumns, and classes are numbered from 0.",
  )
