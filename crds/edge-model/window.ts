// spec.inputs[].window of an EdgeModel: samples that span several consecutive rows.
import * as z from 'zod'
import { rule } from '../common/rules.ts'

export const Window = z
  .object({
    rows: z.int().min(1).max(10_000).describe('Rows per sample, oldest first.'),
    order: z
      .enum(['RowsFirst', 'ColumnsFirst'])
      .describe(
        'Layout of the input tensor. RowsFirst: [batch, rows, columns], as for recurrent networks. ColumnsFirst: [batch, columns, rows], as for convolutions.',
      ),
    everySeconds: z
      .number()
      .gt(0)
      .max(1e9)
      .optional()
      .describe(
        'Seconds from the start of one window to the start of the next. Windows start at fixed times, so deleting old rows does not shift them. If unset, a window starts at every row. If the data has no time column, rows count as one second apart.',
      ),
    maximumGapSeconds: z
      .number()
      .gt(0)
      .max(1e9)
      .optional()
      .describe('Largest time gap between consecutive rows within a window. Unlimited if unset.'),
  })
  .describe(
    "Builds each sample from consecutive rows of one group, such as the last ten readings of one machine. The DeviceProfile's data set defines the groups and the time order. If unset, each row is a sample.",
  )

/** The scaling parameters for all values of a window must fit in one message. */
const MAX_VALUES = 32_768

export const windowRules = [
  rule('!has(self.window) || has(self.columns)', 'requires columns', { fieldPath: '.window' }),
  rule(
    `!has(self.window) || !has(self.columns) || self.window.rows * self.columns.size() <= ${MAX_VALUES}`,
    `a window may have at most ${MAX_VALUES} values (rows times columns)`,
    { fieldPath: '.window.rows' },
  ),
  rule(
    '!has(self.window) || !has(self.columns) || !self.columns.exists(column, has(column.categories))',
    'windows must be numeric: remove columns with categories',
    { fieldPath: '.window' },
  ),
]

const isSameInAll = (field: string): string =>
  `self.all(i, self.all(other, !has(i.window) || !has(other.window) || (has(i.window.${field}) ? has(other.window.${field}) && i.window.${field} == other.window.${field} : true)))`

/** Rules for the list of inputs. All windows of a sample end at the same row. */
export const sharedWindowRules = [
  rule(
    'self.size() == 1 || !self.exists(i, has(i.window)) || self.all(i, has(i.columns) || has(i.maskOf))',
    'a file has one row in the label table, so image and audio cannot be combined with a window: store the series as an array column',
  ),
  ...['everySeconds', 'maximumGapSeconds'].map((field) =>
    rule(isSameInAll(field), `all windows end at the same row, so they must have the same ${field}`),
  ),
]
