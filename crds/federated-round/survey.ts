// spec.survey and status.survey of a FederatedRound: data statistics that nodes report before the first round.
import * as z from 'zod'

export const Survey = z
  .object({
    minSamples: z
      .int()
      .min(2)
      .max(1_000_000)
      .default(20)
      .describe(
        'A node reports statistics only if it has this many samples, and only for columns with this many values. It counts rows, not people. A mean of few values would reveal too much.',
      ),
  })
  .prefault({})
  .describe(
    "Before the first round, nodes report their sample count and each column's mean and standard deviation, if the EdgeModel needs them for scaling or imputation. Immutable.",
  )

const SurveyedColumn = z.object({
  name: z.string().max(256).describe('Name of the column.'),
  mean: z.number().describe('Mean of all values.'),
  deviation: z.number().describe('Standard deviation of all values.'),
  missing: z.string().max(8).describe('Percentage of missing values.'),
  coarseNodes: z
    .int()
    .min(1)
    .optional()
    .describe('Nodes that sent a rounded mean and deviation, because exact ones would reveal a value.'),
})

/** Keeps the status small. */
export const MAX_SURVEY_COLUMNS = 100

export const SurveyStatus = z
  .object({
    nodes: z.int().min(0).describe('Nodes that reported statistics.'),
    samples: z.int().min(0).describe('Total training samples.'),
    columns: z.array(SurveyedColumn).max(MAX_SURVEY_COLUMNS).describe('The first columns of the input.'),
    label: SurveyedColumn.pick({ mean: true, deviation: true, coarseNodes: true })
      .optional()
      .describe('Statistics of the labels, if their scale is Standard.'),
    classes: z
      .array(
        z.object({
          name: z.string().max(256).describe('Name of the class.'),
          samples: z.int().min(0).describe('Training samples in the class.'),
        }),
      )
      .max(MAX_SURVEY_COLUMNS)
      .optional()
      .describe('The first classes that the EdgeModel declares.'),
  })
  .describe('Statistics of the data on all nodes. Omitted if no survey ran.')
