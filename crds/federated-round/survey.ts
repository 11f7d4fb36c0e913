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
        'A node reports statistics only if it has at least this many samples, because a mean of few values would reveal too much. It also leaves out each column that has fewer values than this. The limit counts rows, not people.',
      ),
  })
  .prefault({})
  .describe(
    "Settings of the survey, in which nodes report their sample count and each column's mean and standard deviation. The survey runs before the first round if the EdgeModel needs these figures to scale values or to fill in missing ones. Immutable.",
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
    .describe('Number of nodes that rounded their mean and deviation, so as not to reveal a single value.'),
})

/** Keeps the status small. */
export const MAX_SURVEY_COLUMNS = 100

export const SurveyStatus = z
  .object({
    nodes: z.int().min(0).describe('Nodes that reported statistics.'),
    samples: z.int().min(0).describe('Total training samples.'),
    columns: z.array(SurveyedColumn).max(MAX_SURVEY_COLUMNS).describe('The first 100 input columns.'),
    label: SurveyedColumn.pick({ mean: true, deviation: true, coarseNodes: true })
      .optional()
      .describe('Statistics of the labels. Set only if the EdgeModel scales its output with Standard.'),
    classes: z
      .array(
        z.object({
          name: z.string().max(256).describe('Name of the class.'),
          samples: z.int().min(0).describe('Training samples in the class.'),
        }),
      )
      .max(MAX_SURVEY_COLUMNS)
      .optional()
      .describe('The first 100 classes that the EdgeModel declares.'),
  })
  .describe('Statistics of the data on all nodes. Omitted if no survey ran.')
