// The fields that a sensor's properties and a file's columns share, so that both give the same samples.
import * as z from 'zod'
import { rule, seconds, validations, ORDERED_RANGE } from '../common/rules.ts'

export const Aggregate = z.enum(['Mean', 'Minimum', 'Maximum', 'Sum', 'Last', 'Count'])

export const BAD_READING_FIELDS = {
  validRange: z
    .object({
      minimum: z.number().optional().describe('Lowest valid value.'),
      maximum: z.number().optional().describe('Highest valid value.'),
    })
    .meta(validations(ORDERED_RANGE))
    .optional()
    .describe('A reading outside this range counts as missing. It is checked before `scale` applies.'),
  whenMissing: z
    .enum(['Skip', 'Hold'])
    .optional()
    .describe(
      "What to do after a bad reading, such as one outside `validRange`. Hold: reuse the last good value for up to `carryForwardSeconds`. Skip: treat the value as missing. A sample with a missing value is skipped, unless the EdgeModel's `missing` imputes one. Default: Skip.",
    ),
}

export const READING_RULES = [
  rule(
    "!has(self.whenMissing) || self.whenMissing != 'Hold' || has(self.carryForwardSeconds)",
    'Hold requires carryForwardSeconds, which limits the age of the value',
    { fieldPath: '.whenMissing' },
  ),
]

/** A cell as a manifest writes it. */
export const CellValue = z
  .union([z.int(), z.string().max(256)])
  .meta({ 'x-kubernetes-int-or-string': true, maxLength: 256 })

const Replacement = z.object({
  text: z.string().max(256).describe('The text to replace, in quotes. Case and a trailing .0 are ignored.'),
  value: CellValue.describe(
    'The class, category or number to use instead. Put decimals, yes and no in quotes.',
  ),
})

const Column = z
  .object({
    name: z
      .string()
      .min(1)
      .max(256)
      .describe(
        'Name of the column, spelled as in the EdgeModel. If the data set has `longForm`, give the name of a measurement (its tag). An entry named "*" sets defaults for all inputs and labels.',
      ),
    unit: z.string().min(1).max(32).optional().describe('Text that follows each number, such as °C or %.'),
    values: z
      .array(Replacement)
      .min(1)
      .max(256)
      .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['text'] })
      .optional()
      .describe('Replaces certain cell contents with other values. Unlisted contents stay as they are.'),
    scale: z
      .number()
      .optional()
      .describe(
        'Factor by which each number is multiplied, such as to convert it to the unit that other nodes use. Agents apply it to the records of a request, but a tensor must hold converted values. Default: 1.',
      ),
    offset: z.number().optional().describe('Added after scaling. Default: 0.'),
    ...BAD_READING_FIELDS,
    whenUnknown: z
      .enum(['Refuse', 'Missing'])
      .optional()
      .describe(
        "What happens to a value that is not among the EdgeModel's categories or classes. Refuse: the node does not train. Missing: the value counts as missing. Its sample is then skipped, unless the EdgeModel's column sets missing.type to NoCategory. Default: Refuse.",
      ),
    carryForwardSeconds: seconds(1, 31_536_000)
      .optional()
      .describe(
        "How long the last value is reused, for a value that is written only when it changes. A row without the value gets its group's last value, if that is at most this many seconds old. With `aggregate: Count`, an interval of `stepSeconds` without readings gets a count of 0, for at most this long after the last reading. Requires `time`.",
      ),
    aggregate: Aggregate.optional().describe(
      'How the values within one stepSeconds interval are combined. The default is Mean, with two exceptions. It is Last for a column for which the EdgeModel sets `categories`, `classes` or `ignore`. It is also Last for all columns if `longForm.stepSeconds` is set.',
    ),
  })
  .meta(
    validations(
      ...READING_RULES,
      rule(
        "self.name != '*' || !(has(self.values) || has(self.scale) || has(self.offset))",
        'values, scale and offset apply to one column: name it',
        { fieldPath: '.name' },
      ),
    ),
  )

/** Whether a data set changes the values of its files. */
export function hasConversions({
  columns = [],
}: {
  readonly columns?: z.output<typeof Column>[] | undefined
}): boolean {
  return columns.some(({ values, scale, offset }) => (values ?? scale ?? offset) !== undefined)
}

export const PREPARATION_FIELDS = {
  columns: z
    .array(Column)
    .min(1)
    .max(256)
    .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] })
    .optional()
    .describe(
      'Rules for cleaning and converting individual columns. In every listed column, even one without rules, `on` and `yes` are read as 1, and `off` and `no` as 0. A missing value in a listed column does not make the node reject the table.',
    ),
  stepSeconds: z
    .number()
    .gt(0)
    .max(31_622_400)
    .optional()
    .describe(
      "Divides time into steps of this many seconds, and combines each group's rows within a step into one row. Steps are counted from midnight UTC of 1970-01-01. Requires `time`.",
    ),
  fillSteps: z
    .boolean()
    .optional()
    .describe(
      'If true, an interval of `stepSeconds` or a timestamp without a valid reading still gets a row. The row has the values that `carryForwardSeconds` reuses, and 0 in columns with `aggregate: Count`. Set false to get the same rows as from a sensor, which leaves these gaps unfilled. Default: true.',
    ),
}

const HAS_LONG_STEPS = '(has(self.longForm) && has(self.longForm.stepSeconds))'
const HAS_STEPS = `(has(self.stepSeconds) || ${HAS_LONG_STEPS})`

export const PREPARATION_RULES = [
  rule('!has(self.stepSeconds) || has(self.time)', 'requires time, which assigns rows to steps', {
    fieldPath: '.stepSeconds',
  }),
  rule(`!has(self.stepSeconds) || !${HAS_LONG_STEPS}`, 'longForm.stepSeconds is also set: remove one', {
    fieldPath: '.stepSeconds',
  }),
  rule(
    '!has(self.fillSteps) || (has(self.columns) && has(self.time))',
    'requires time, and columns that are held or counted',
    {
      fieldPath: '.fillSteps',
    },
  ),
  rule(
    `!has(self.columns) || ${HAS_STEPS} || self.columns.all(c, !has(c.aggregate))`,
    "aggregate requires the data set's stepSeconds",
    { fieldPath: '.columns' },
  ),
  rule(
    '!has(self.columns) || has(self.time) || self.columns.all(c, !has(c.carryForwardSeconds))',
    "carryForwardSeconds requires the data set's time",
    { fieldPath: '.columns' },
  ),
]
