// What is fixed for all rounds of a campaign that grows trees. It depends on no data, so a site can approve it.
import * as z from 'zod'
import { TREE_FIELDS } from './settings.ts'

export const TreeShape = z.strictObject({
  ...TREE_FIELDS,
  /** Logistic has one output for two classes, and otherwise one for each yes/no label. */
  loss: z.enum(['Squared', 'Logistic', 'Softmax']),
  /** The number of trees that a round adds. */
  outputs: z.int().min(1),
  /** One for each value of a sample. A value is a number, unless it is the index of one of `categories`. */
  features: z
    .array(z.strictObject({ categories: z.int().min(1).optional(), substitute: z.number().optional() }))
    .min(1),
})
export type TreeShape = z.infer<typeof TreeShape>
