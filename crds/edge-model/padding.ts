// Padding of an EdgeModel's input and label columns whose lists differ in length, and the inputs that take their masks.
import * as z from 'zod'
import { rule } from '../common/rules.ts'

export const LabelPadding = z
  .object({
    size: z.int().min(1).max(65_536).describe('Length of every list after padding.'),
    tooLong: z
      .enum(['Reject', 'Cut'])
      .default('Reject')
      .describe(
        'What happens to a list that is longer than `size`. Reject: a node whose data has such a list does not train, and an inference request with such a list fails. Cut: only the start of the list is kept, and the cut is reported.',
      ),
  })
  .describe('Pads each list of labels at its end, with a value that `ignore` lists.')

export const Padding = LabelPadding.extend({
  value: z
    .int()
    .min(-(2 ** 24))
    .max(2 ** 24)
    .optional()
    .describe("Value to pad with: a token, or a category's index. Default: 0."),
}).describe(
  "For a column whose lists differ in length: fills each list at its end, up to a fixed size. This works in JSON lines, Parquet and Arrow files and in inference requests. If the column sets `scale` or `missing`, the added elements count as missing values, so they do not affect the column's mean. For each added element, the model gets the value that `missing` imputes. If `missing` imputes none, the element is 0 after scaling.",
)

const hasType = (field: string, none: string): string =>
  `(has(self.${field}) && has(self.${field}.type) && self.${field}.type != '${none}')`

export const paddingRules = [
  rule('!has(self.padding) || !has(self.size)', 'padding.size is the size of a padded column: remove size', {
    fieldPath: '.size',
  }),
  rule(
    `!has(self.padding) || !has(self.padding.value) || !(${hasType('scale', 'None')} || ${hasType('missing', 'Refuse')})`,
    'a column with scale or missing is padded with missing values: remove value',
    { fieldPath: '.padding.value' },
  ),
]

export const labelPaddingRule = rule(
  '!has(self.padding) || (has(self.column) && has(self.ignore))',
  'requires column, and ignore with the value to pad with, such as [-100]',
  { fieldPath: '.padding' },
)

export const maskRule = rule(
  'self.all(i, !has(i.maskOf) || self.exists(other, has(other.name) && other.name == i.maskOf && has(other.columns) && [other.columns[0]].all(first, has(first.padding))))',
  'maskOf must be the name of an entry whose first column has padding',
)
