// spec.task.statistics and status.statistics of a FederatedRound.
import * as z from 'zod'
import { LabelKey } from '../common/kubernetes.ts'
import { DISTINCT_NUMBERS, rule, validations } from '../common/rules.ts'

/** Limits the size of the status: columns × (groups + 2). */
const MAX_TABLES = 256
const SET = { 'x-kubernetes-list-type': 'set' }

const ColumnName = z.string().min(1).max(256)
const categories = (max: number) => z.array(z.string().min(1).max(64)).min(2).max(max)
const BinEdges = z.array(z.number().min(-1e18).max(1e18)).min(2).max(129)
const count = (description: string) => z.int().min(0).describe(description)

const Column = z
  .object({
    name: ColumnName.describe('Name of the column in the data set.'),
    binEdges: BinEdges.meta(DISTINCT_NUMBERS)
      .optional()
      .describe(
        "Edges of the histogram's bins. Quantiles are estimated from this histogram. Each bin includes its lower edge, and the last bin also includes its upper edge. If unset, a numeric column gets only a mean and a standard deviation.",
      ),
    categories: categories(128)
      .meta(SET)
      .optional()
      .describe('The values to count, spelled as in the data. All other values share one count.'),
  })
  .meta(
    validations(
      rule('!has(self.binEdges) || !has(self.categories)', 'set either binEdges or categories, not both', {
        fieldPath: '.categories',
      }),
    ),
  )

export const StatisticsTask = z
  .object({
    columns: z
      .array(Column)
      .min(1)
      .max(64)
      .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] })
      .describe('Columns to describe.'),
    groupBy: z
      .object({
        column: ColumnName.describe('Name of a categorical column. It must not also be in `columns`.'),
        categories: categories(32)
          .meta(SET)
          .describe('Values that each form a group. Rows with any other value form one more group.'),
      })
      .optional()
      .describe('Also computes the statistics separately for each category of one column.'),
    quantiles: z
      .array(z.number().gt(0).lt(1))
      .min(1)
      .max(16)
      .meta(SET)
      .optional()
      .describe('Quantiles to estimate for the columns with binEdges. Default: 0.25, 0.5 and 0.75.'),
    zoneLabel: LabelKey.optional().describe(
      'Node label that assigns nodes to zones. The result also has statistics for each zone. Default: topology.kubernetes.io/zone.',
    ),
    minCellCount: z
      .int()
      .min(1)
      .max(1_000_000)
      .optional()
      .describe(
        'To protect single rows, each node leaves out the bins, categories and groups that have fewer rows than this. If the DeviceProfile sets a higher minCellCount for the data set, the higher value applies.',
      ),
  })
  .meta(
    validations(
      rule(
        '!has(self.groupBy) || self.columns.all(c, c.name != self.groupBy.column)',
        'groupBy.column must not be listed in columns; the status has the row count of each group',
        { fieldPath: '.groupBy' },
      ),
      rule(
        `!has(self.groupBy) || self.columns.size() * (self.groupBy.categories.size() + 2) <= ${MAX_TABLES}`,
        `the result would be too large: columns × (groupBy.categories + 2) must be at most ${MAX_TABLES}; use several campaigns`,
        { fieldPath: '.groupBy' },
      ),
      rule(
        '!has(self.quantiles) || self.columns.exists(c, has(c.binEdges))',
        'quantiles are estimated from bins: set binEdges for at least one column',
        { fieldPath: '.quantiles' },
      ),
    ),
  )
  .describe('The statistics to compute. Minimum and maximum are not offered: each would reveal one row.')
export type StatisticsTask = z.output<typeof StatisticsTask>

const ColumnResult = z.object({
  name: ColumnName.describe('Name of the column.'),
  count: count('Number of values that are not missing.'),
  missing: count('Number of missing values.'),
  mean: z
    .number()
    .optional()
    .describe(
      'Mean of the values. Omitted, like `deviation`, if nodes withheld over half of them (withheldFromMean).',
    ),
  deviation: z.number().optional().describe('Sample standard deviation.'),
  withheldFromMean: count(
    'Number of values that nodes left out of the mean and standard deviation, so as not to reveal single values.',
  ).optional(),
  histogram: z.array(z.int().min(0)).max(128).optional().describe('Number of values per bin or category.'),
  below: count('Number of values below the first bin.').optional(),
  above: count('Number of values above the last bin.').optional(),
  other: count('Number of values in none of the listed categories.').optional(),
  suppressed: count(
    'Number of values left out of the histogram and quantiles, because their bin or category had too few rows on a node.',
  ).optional(),
  quantiles: z
    .array(
      z.object({
        quantile: z.number().describe('The requested quantile.'),
        value: z
          .number()
          .optional()
          .describe(
            'Estimate of the quantile, interpolated within its bin. Omitted if the quantile may lie outside the bins or among the suppressed values.',
          ),
      }),
    )
    .max(16)
    .optional()
    .describe('Quantiles, estimated from the histogram.'),
})

const Columns = z.array(ColumnResult).max(64).describe('Statistics of each column.')

const Part = z.object({
  nodes: count('Nodes that responded.'),
  rows: count('Number of rows on the nodes that responded.'),
  suppressedRows: count('Rows left out of all statistics, because their node or group had too few rows.'),
  suppressedShare: z
    .number()
    .describe('Share of all values, from 0 to 1, that nodes suppressed or withheld to protect single rows.'),
  columns: Columns,
  groups: z
    .array(
      z.object({
        category: z
          .string()
          .max(64)
          .optional()
          .describe(
            "The group's value in the groupBy column. Omitted for the group of all rows whose value is not in groupBy.categories.",
          ),
        rows: count('Number of rows that nodes reported for the group.'),
        columns: Columns,
      }),
    )
    .max(33)
    .optional()
    .describe('Statistics for each category of groupBy.'),
})

export const StatisticsStatus = Part.extend({
  columns: z
    .array(
      ColumnResult.extend({
        binEdges: BinEdges.optional().describe('Edges of the bins, in ascending order.'),
        categories: categories(128).optional().describe('The categories, in the order of the histogram.'),
      }),
    )
    .max(64)
    .describe('Statistics of each column over all nodes.'),
  zones: z
    .array(
      z.object({
        zone: z.string().max(63).describe('Zone name; empty for nodes without one.'),
        ...Part.shape,
      }),
    )
    .max(100)
    .optional()
    .describe('The same statistics for each zone. Omitted if no node has a zone label.'),
  omittedZones: count(
    'Number of zones that are not listed, because the status would be too large. The overall statistics include their data.',
  ).optional(),
}).describe('Result of a Statistics task.')
export type StatisticsStatus = z.output<typeof StatisticsStatus>
