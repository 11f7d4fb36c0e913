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
        "Where the labels are. Folder: a directory's name is the class of its files. Table: a table lists file names and their labels. LabelStudio: a Label Studio export (JSON, JSON-MIN or CSV) has the labels. Parquet: each row has an image or a recording and its labels, as on Hugging Face. Masks: each image has a PNG with the class of each pixel. None: there are no labels, as for an autoencoder. If `labels` is unset and the model takes images or audio, .parquet files are read as type Parquet.",
      ),
    level: z
      .int()
      .min(-16)
      .max(16)
      .optional()
      .describe(
        "For type Folder: which directory in a file's path names its class. 1 is the directory directly below hostPath, and -1 is the directory that holds the file. By default, it is the first directory that is a wildcard in `files`, such as level 2 for train/*/*.jpg.",
      ),
    file: relativePath('labels.csv')
      .optional()
      .describe(
        'Path of the file that describes the labels, relative to hostPath. For type Table, it is required, and lists file names and labels. For LabelStudio, it is the export; the default is the newest file with a name like project-1-at-2026-12-31-….json. For Masks, it lists the colors of the classes, like labelmap.txt of CVAT or label_colors.txt of CamVid.',
      ),
    fileColumn: z
      .string()
      .min(1)
      .max(256)
      .optional()
      .describe(
        "For types Table and LabelStudio: the column that has each file's path. For Parquet: the column of images or recordings. Default: a column with a name such as file, filename, path, image or id. If none of the listed paths exists, nodes compare only the file names, so old/a.jpg in the column matches new/a.jpg on disk. Files that share a name then get no label.",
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
      .describe(
        "For type Masks: the suffix of a mask's file name. With _mask, the mask of a.jpg is a_mask.png. If unset, it is a.png.",
      ),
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
        "For type Masks: the class that each color stands for. A pixel with an unlisted color gets the value 255. A mask with such a pixel is skipped, unless the EdgeModel's outputs[].ignore lists 255.",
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
  .describe('For images or recordings: makes each file one sample, and says where its label is.')
