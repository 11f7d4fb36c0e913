// A categorical input column of an EdgeModel. The category list is the same on all nodes and defines the encoding.
import * as z from 'zod'
import { rule } from '../common/rules.ts'

export const Categories = z
  .array(z.string().max(256))
  .min(2)
  .max(1024)
  // Not a set: order matters here, and sets compare equal in any order.
  .meta({ 'x-kubernetes-list-type': 'atomic' })
  .describe(
    'Allowed values of a categorical column. With [red, green, blue], the model gets green as the one-hot encoding [0, 1, 0]. If the model takes one number for the column, such as for an embedding, it gets the index 1 instead. A node rejects data with any other value, unless the DeviceProfile sets `whenUnknown` for the column.',
  )

export const categoriesRules = [
  rule(
    "!has(self.categories) || !has(self.scale) || !has(self.scale.type) || self.scale.type == 'None'",
    'a column with categories cannot be scaled: remove scale',
    { fieldPath: '.scale', value: 'self.scale.type' },
  ),
  rule(
    "!has(self.missing) || !has(self.missing.type) || self.missing.type == 'Refuse' || has(self.categories) == (self.missing.type == 'NoCategory')",
    'columns with categories must use Refuse or NoCategory; other columns cannot use NoCategory',
    { fieldPath: '.missing', value: 'self.missing.type' },
  ),
]
