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
    .describe('A reading outside this range is missing. The range applies before any scale.'),
  whenMissing: z
    .enum(['Skip', 'Hold'])
    .optional()
    .describe(
      "What happens after a bad reading. Skip: the last good value is no longer carried forward, and a sample without a value is skipped unless the EdgeModel's field missing fills it. Hold: the last good value is still carried forward, up to carryForwardSeconds. Default: Skip.",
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
  text: z.string().max(256).describe('The cell, in quotes. Case and a trailing .0 make no difference.'),
  value: CellValue.describe(
    'The class, category or number that is read instead. Quote decimals, yes and no.',
  ),
})

const Column = z
  .object({
    name: z
      .string()
      .min(1)
      .max(256)
      .describe(
        'A column or tag, spelled as in the EdgeModel. The entry "*" has the defaults for all inputs and labels.',
      ),
    unit: z.string().min(1).max(32).optional().describe('Text that follows each number, such as °C or %.'),
    values: z
      .array(Replacement)
      .min(1)
      .max(256)
      .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['text'] })
      .optional()
      .describe('Cells that are read as other values. All other cells are read as they are.'),
    scale: z
      .number()
      .optional()
      .describe(
        'Factor that converts a number to the unit of the other nodes. Agents do not apply it, so clients must send converted values. Default: 1.',
      ),
    offset: z.number().optional().describe('Added after scaling. Default: 0.'),
    ...BAD_READING_FIELDS,
    whenUnknown: z
      .enum(['Refuse', 'Missing'])
      .optional()
      .describe(
        "For a value that is not among the EdgeModel's categories or classes. Refuse: the node does not train. Missing: the value is missing, so NoCategory fills it or its sample is skipped. Default: Refuse.",
      ),
    carryForwardSeconds: seconds(1, 31_536_000)
      .optional()
      .describe(
        "For values written only on change: a row without the value reuses its group's last one, up to this age. With aggregate Count, a group that has no readings gets counts of 0 for at most this long. Requires time.",
      ),
    aggregate: Aggregate.optional().describe(
      'How the values within a step are combined. Default: Mean, but Last for categories, classes, labels with ignore, and longForm.stepSeconds.',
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
      "Rules for reading single columns, like those for a sensor's properties. In a listed column, a missing value does not fail the node, and the words on, off, yes and no are read as numbers.",
    ),
  stepSeconds: z
    .number()
    .gt(0)
    .max(31_622_400)
    .optional()
    .describe(
      "Reduces each group's rows to one per step, as a sensor does. Steps are counted from midnight UTC of 1970-01-01. Requires time.",
    ),
  fillSteps: z
    .boolean()
    .optional()
    .describe(
      'If true, a step or timestamp without any valid reading still gets a row, with carried-forward values and counts of 0. Set false to get the same rows as from a sensor. Default: true.',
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
