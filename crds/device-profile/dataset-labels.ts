// datasets[].labels of a DeviceProfile: marks a folder of images or recordings, and says where their labels are.
import * as z from 'zod'
import { type Rule, patternString, rule, validations } from '../common/rules.ts'
import { toSegment } from './path-segment.ts'

const PART = toSegment('*?')

const relativePath = (example: string): z.ZodString =>
  patternString(
    new RegExp(`^${PART}([/]${PART})*$`),
    256,
    `a path below hostPath, such as ${example}, without hidden or parent directories, control characters, $, * or ?`,
  )

/** The types whose labels are columns. */
export const TABLE_TYPES = ['Table', 'LabelStudio', 'Parquet']

export const isOneOf = (path: string, types: readonly string[]): string =>
  types.map((type) => `${path} == '${type}'`).join(' || ')

const onlyFor = (field: string, ...types: string[]): Rule =>
  rule(
    `!has(self.${field}) || ${isOneOf('self.type', types)}`,
    `applies only to type ${types.join(' or ')}: remove it`,
    {
      fieldPath: `.${field}`,
    },
  )

export const DatasetLabels = z
  .object({
    type: z
      .enum(['Folder', 'Table', 'LabelStudio', 'Parquet', 'Masks', 'None'])
      .describe(
        "Folder: a directory's name is the class of its files. Table: a file lists file names and labels. LabelStudio: such a list, exported by Label Studio as JSON, JSON-MIN or CSV. Parquet: each row has an image or a recording and its labels, as on Hugging Face; this is the default for .parquet files if the model takes images or audio. Masks: each image has a PNG with the class of each pixel. None: no labels, as for an autoencoder.",
      ),
    level: z
      .int()
      .min(-16)
      .max(16)
      .optional()
      .describe(
        'Folder only: the directory that names the class. 1 is the directory directly below hostPath, and -1 is the directory that holds the file. Default: the first directory that a wildcard of files matches.',
      ),
    file: relativePath('labels.csv')
      .optional()
      .describe(
        'Path of a file, relative to hostPath. Type Table requires it, and reads file names and labels from it. For LabelStudio, it is the export, by default the newest one with a name such as project-1-at-2026-12-31-….json. For Masks, it lists the colors of the classes, like labelmap.txt of CVAT or label_colors.txt of CamVid.',
      ),
    fileColumn: z
      .string()
      .min(1)
      .max(256)
      .optional()
      .describe(
        'Table and LabelStudio: the column of file names. Parquet: the column of images or recordings. Default: a column with a name such as file, filename, path, image or id. If none of the listed paths exists, files are matched by name alone. A name that matches several files labels none of them.',
      ),
    directory: relativePath('masks')
      .optional()
      .describe(
        "Masks only: the masks' directory, relative to hostPath. Default: each mask is beside its image.",
      ),
    suffix: patternString(
      /^[A-Za-z0-9._-]+$/,
      64,
      'a suffix such as _mask, using letters, digits, -, _ and .',
    )
      .optional()
      .describe('Masks only: with _mask, the mask of a.jpg is a_mask.png. Default: a.png.'),
    colors: z
      .array(
        z.object({
          color: patternString(/^#[0-9A-Fa-f]{6}$/, 7, 'a color in quotes, such as "#28781e"').describe(
            'Red, green and blue, such as "#28781e".',
          ),
          class: z.string().min(1).max(256).describe("One of the EdgeModel's classes."),
        }),
      )
      .min(1)
      .max(256)
      .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['color'] })
      .optional()
      .describe(
        "Masks only: the class of each color. Any other color is read as 255. A mask with such a color is skipped, unless the EdgeModel's ignore lists 255.",
      ),
  })
  .meta(
    validations(
      onlyFor('level', 'Folder'),
      onlyFor('file', 'Table', 'LabelStudio', 'Masks'),
      onlyFor('fileColumn', ...TABLE_TYPES),
      onlyFor('directory', 'Masks'),
      onlyFor('suffix', 'Masks'),
      onlyFor('colors', 'Masks'),
      rule('!has(self.colors) || !has(self.file)', 'file also has the colors: remove one of them', {
        fieldPath: '.colors',
      }),
      rule('!has(self.level) || self.level != 0', 'must not be 0: use 1 for the outermost directory', {
        fieldPath: '.level',
      }),
      rule("self.type != 'Table' || has(self.file)", 'type Table requires file, such as labels.csv'),
      rule(
        "self.type != 'Masks' || has(self.directory) || has(self.suffix)",
        'type Masks requires directory, such as masks, or suffix, such as _mask',
      ),
    ),
  )
  .describe('Makes each file a sample, an image or a recording, and says where its label is.')
