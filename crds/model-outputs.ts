// spec.outputs of an EdgeModel: what of the data the model learns to say.
import { z } from 'zod'
import { ObjectName } from './kubernetes.ts'
import { rule, seconds, validations } from './rules.ts'

const Later = z
  .object({
    dataset: ObjectName.describe(
      'Data set of the same DeviceProfile whose rows have the label column, such as findings of inspections. Both have a sensor.',
    ),
    withinSeconds: seconds(1, 31_536_000).describe(
      'The first row about the same device counts that comes within this time after the sample ends.',
    ),
    otherwise: z
      .string()
      .min(1)
      .max(256)
      .optional()
      .describe(
        'The label when that time has passed and no row came, as it would stand in the column, such as "0". Absent: such samples are left out.',
      ),
  })
  .describe('The label comes later, from another data set. Samples that have none yet are not trained on.')

const Output = z
  .object({
    column: z
      .string()
      .min(1)
      .max(256)
      .optional()
      .describe(
        'Column that holds the label, in place of labelColumns of the data set. It may be an input, too.',
      ),
    ahead: z
      .int()
      .min(1)
      .max(100_000)
      .optional()
      .describe(
        'The label is that of so many rows after the last row of the input: the model forecasts. Absent: that of the last row itself.',
      ),
    classes: z
      .array(z.string().min(1).max(256))
      .min(2)
      .max(1024)
      .meta({ 'x-kubernetes-list-type': 'set' })
      .optional()
      .describe(
        'What stands in the label column, class 0 of the model first. A row with anything else is refused on its node. With below: names of the classes.',
      ),
    below: z
      .array(z.number().min(-1e15).max(1e15))
      .min(1)
      .max(64)
      .meta({ 'x-kubernetes-list-type': 'set' })
      .optional()
      .describe(
        'Makes classes of numbers, by how many of these limits they are below: with [0.67, 0.4] from 0.67 on class 0, from 0.4 on class 1, else class 2.',
      ),
    later: Later.optional(),
  })
  .meta(
    validations(
      rule(
        '!has(self.later) || (has(self.column) && !has(self.ahead))',
        'later needs column, the name in the other data set, and goes without ahead',
        { fieldPath: '.later' },
      ),
      rule(
        '!has(self.below) || !has(self.classes) || self.classes.size() == self.below.size() + 1',
        'must be one more than the limits in below',
        { fieldPath: '.classes' },
      ),
    ),
  )
  .describe("What the model's output means.")

export const Outputs = z
  .array(Output)
  .min(1)
  .max(1)
  .meta({ 'x-kubernetes-list-type': 'atomic' })
  .describe(
    'What nodes make the label of. Cannot be changed: create another EdgeModel. Absent: the numbers in the label columns; classes count from 0.',
  )

/** A set is equal in any order; what map() makes is compared in its own. */
const classes = (object: string): string =>
  `${object}.outputs.map(o, has(o.classes) ? o.classes.map(c, c) : [])`

/** Of the spec. */
export const outputsRules = [
  rule(
    `has(self.outputs) == has(oldSelf.outputs) && (!has(self.outputs) || (self.outputs == oldSelf.outputs && ${classes('self')} == ${classes('oldSelf')}))`,
    'outputs cannot be changed: create another EdgeModel',
    { fieldPath: '.outputs' },
  ),
]
