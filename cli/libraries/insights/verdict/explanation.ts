// What the federated model uses and where it errs, measured on the samples of a verdict's overall row.
// Names of columns and classes come from the manifests and the model, never from a data file.
import * as z from 'zod'

export const MAX_LISTED_INPUTS = 50
export const MAX_COEFFICIENTS = 4096
export const MAX_NAME_LENGTH = 253

const count = z.int().min(0)
const name = z.string().max(MAX_NAME_LENGTH)
const share = z.number().min(0).max(1)

const Input = z.object({
  name,
  /** How much worse the verdict's metric gets if the input is shuffled among the samples. Negative if it improves. */
  importance: z.number(),
  /** The standard deviation over the shuffles. */
  spread: z.number().min(0),
})

const Inputs = z.object({
  /** May be fewer than the scored samples, to limit the cost. */
  samples: count,
  shuffles: count,
  /** The most important first. Empty if the model has too many inputs to measure them. */
  ranked: z.array(Input).max(MAX_LISTED_INPUTS),
  /** All inputs of the model, including those that are not listed. */
  total: count,
})
export type Inputs = z.output<typeof Inputs>

/** Each point describes at least MIN_HELD_OUT samples, or with sample weights as much weight. */
const TwoClasses = z.object({
  /** The class whose probability the curves are about. */
  positive: name,
  /** The share of that class, which is the precision of a guess. */
  prevalence: share,
  /** By descending threshold: a sample counts as positive if its probability is at least the threshold. */
  precisionRecall: z.array(z.object({ threshold: share, precision: share, recall: share })).max(100),
  /** Groups of similar size, by ascending mean probability. `observed` is the share of the class in the group. */
  calibration: z.array(z.object({ predicted: share, observed: share })).max(20),
})
export type TwoClasses = z.output<typeof TwoClasses>

const values = z.array(z.number()).max(MAX_COEFFICIENTS)

/** Each output of a linear model is its intercept plus its terms, in the units of the columns and of the label. */
const Coefficients = z.object({
  kind: z.enum(['Values', 'LogOdds', 'Logits']),
  outputs: z.array(name).max(MAX_COEFFICIENTS),
  /** With two classes, the only output is the log-odds of the second class against this one. */
  against: name.optional(),
  intercepts: values,
  /** `values` has one coefficient per output. A number is multiplied by it. A category or a missing value adds it. */
  terms: z
    .array(z.object({ column: name, category: name.optional(), isMissing: z.boolean().optional(), values }))
    .max(MAX_COEFFICIENTS),
})
export type Coefficients = z.output<typeof Coefficients>

export const Explanation = z.object({
  /** Only for a model of tables. */
  inputs: Inputs.optional(),
  /** Only for a linear model of tables. */
  coefficients: Coefficients.optional(),
  twoClasses: TwoClasses.optional(),
  /** On the test set. Only under `privacy`, where the campaign has no matrix of its own. */
  confusion: z.array(z.object({ label: name, predicted: z.array(count) })).optional(),
})
export type Explanation = z.output<typeof Explanation>
