// spec.inputs of an EdgeModel: the columns, image or recording that form each model input, and their preprocessing.
import * as z from 'zod'
import { sharedWindowRules, Window, windowRules } from './window.ts'
import { memberRequiresType, typeRequiresMember } from '../common/unions.ts'
import { Categories, categoriesRules } from './categories.ts'
import { Audio, Image } from './media.ts'
import { maskRule, Padding, paddingRules } from './padding.ts'
import { rule, validations } from '../common/rules.ts'

export const Scale = z
  .object({
    type: z
      .enum(['None', 'Standard', 'Fixed'])
      .default('None')
      .describe(
        'None: raw values. Standard: (value - mean) / standard deviation, with statistics that the hub combines from all nodes before the first round of the first campaign. Fixed: (value - center) / width.',
      ),
    fixed: z
      .object({
        center: z.number().min(-1e15).max(1e15).default(0).describe('Value mapped to 0, such as the mean.'),
        width: z.number().gt(0).max(1e15).describe('Divisor, such as the standard deviation.'),
      })
      .optional()
      .describe('Settings for type Fixed.'),
  })
  .meta(validations(...memberRequiresType('Fixed'), ...typeRequiresMember('Fixed')))
  .describe('Scaling of the column. It is built into the model, so inference requests send raw values.')

const Missing = z
  .object({
    type: z
      .enum(['Refuse', 'Mean', 'NoCategory', 'Fixed'])
      .default('Refuse')
      .describe(
        "Refuse: a node whose data has a missing value does not train. Mean: impute the column's mean over all nodes. NoCategory: set all of the column's one-hot inputs to 0. Fixed: impute a constant. A tree model imputes no mean, because each split learns which branch missing values take.",
      ),
    fixed: z
      .object({ value: z.number().min(-1e15).max(1e15).describe('Imputed value, before scaling.') })
      .optional()
      .describe('Settings for type Fixed.'),
  })
  .meta(validations(...memberRequiresType('Fixed'), ...typeRequiresMember('Fixed')))
  .describe(
    'Handling of cells that are empty or hold NA, NaN, null or similar. Inference requests send null in JSON and NaN in binary.',
  )

const Column = z
  .object({
    name: z
      .string()
      .min(1)
      .max(256)
      .describe('Name of the column in the data. For an array column, the model gets all elements.'),
    size: z
      .int()
      .min(1)
      .max(1_048_576)
      .optional()
      .describe(
        'Number of elements, if the column is an array. All elements share one scale. An array needs `size` if the input has several columns and any of them sets `scale`, `missing` or `categories`.',
      ),
    padding: Padding.optional(),
    categories: Categories.optional(),
    scale: Scale.optional(),
    missing: Missing.optional(),
  })
  .meta(validations(...categoriesRules, ...paddingRules))

/** Whether the column needs statistics from the survey of the nodes. */
export function needsSurvey({ scale, missing }: Pick<z.output<typeof Column>, 'scale' | 'missing'>): boolean {
  return scale?.type === 'Standard' || missing?.type === 'Mean'
}

const MAX_COLUMNS = 4096

const Input = z
  .object({
    name: z
      .string()
      .min(1)
      .max(256)
      .optional()
      .describe(
        "Name of the input in the model file. Required if `inputs` has several entries. If the only entry has no name, its columns fill all of the model's inputs in order.",
      ),
    columns: z
      .array(Column)
      .min(1)
      .max(MAX_COLUMNS)
      .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] })
      .optional()
      .describe('Columns of the data set, in input order. Other columns are not read.'),
    window: Window.optional(),
    image: Image.optional(),
    audio: Audio.optional(),
    maskOf: z
      .string()
      .min(1)
      .max(256)
      .optional()
      .describe(
        "Makes this input a mask that is 1 for another input's real values and 0 for its padding. For example, the input attention_mask sets `maskOf: input_ids`. The first column of input_ids must then set `padding`. If the data already has a column named attention_mask, the node uses that column as the mask.",
      ),
  })
  .meta(
    validations(
      rule(
        '[has(self.columns), has(self.image), has(self.audio), has(self.maskOf)].exists_one(given, given)',
        'set exactly one of columns, image and audio, or only maskOf',
      ),
      ...windowRules,
    ),
  )
  .describe('Composition of one model input.')

export const Inputs = z
  .array(Input)
  .min(1)
  .max(16)
  .meta({
    'x-kubernetes-list-type': 'atomic',
    ...validations(
      rule(
        'self.size() == 1 || self.all(i, has(i.name))',
        'with several entries, each needs the name of its model input',
      ),
      rule(
        'self.all(i, !has(i.name) || self.exists_one(other, has(other.name) && other.name == i.name))',
        'two entries have the same name: list each model input once',
      ),
      rule(
        `self.map(i, has(i.columns) ? i.columns.size() : 0).sum() <= ${MAX_COLUMNS}`,
        `all entries together may have at most ${MAX_COLUMNS} columns: store them as arrays`,
      ),
      rule(
        'self.filter(i, has(i.image) || has(i.audio)).size() <= 1',
        'a sample is one file, so only one entry may have image or audio',
      ),
      maskRule,
      ...sharedWindowRules,
    ),
  })
  .describe(
    "Says how the data becomes the model's inputs, with one entry per input. An entry describes columns, an image or a recording. Columns are found by name, so their order in the file does not matter. Immutable. If unset, the model takes all columns except the labels, in file order.",
  )

export const inputsRules = [
  rule(
    '!has(self.inputs) || !has(self.outputs) || self.inputs.all(i, has(i.columns) || has(i.maskOf)) || self.outputs.all(o, !has(o.ahead))',
    'ahead forecasts the rows of a table and cannot be used with image or audio',
    { fieldPath: '.outputs' },
  ),
]
