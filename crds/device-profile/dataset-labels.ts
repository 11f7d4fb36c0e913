// datasets[].labels of a DeviceProfile: marks a folder of images or WAV files, and says where their labels are.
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

const onlyFor = (type: string, field: string): Rule =>
  rule(`!has(self.${field}) || self.type == '${type}'`, `applies only to type ${type}: remove it`, {
    fieldPath: `.${field}`,
  })

export const DatasetLabels = z
  .object({
    type: z
      .enum(['Folder', 'Table', 'Masks', 'None'])
      .describe(
        "Folder: a directory's name is the class of its files. Table: a file lists file names and labels. Masks: each image has a PNG with the class of each pixel. None: no labels, as for an autoencoder.",
      ),
    level: z
      .int()
      .min(-16)
      .max(16)
      .optional()
      .describe(
        'Folder only: the directory that names the class. 1 is directly below hostPath; -1 holds the file. Default: the first directory that a wildcard of files matches.',
      ),
    file: relativePath('labels.csv')
      .optional()
      .describe('Table only, required: the table of file names and labels, relative to hostPath.'),
    fileColumn: z
      .string()
      .min(1)
      .max(256)
      .optional()
      .describe(
        'Table only: the column of file names. Default: a column with a name such as file, filename, path, image or id. If no listed path exists, the file name alone decides. A name that fits several files labels none.',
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
  })
  .meta(
    validations(
      onlyFor('Folder', 'level'),
      onlyFor('Table', 'file'),
      onlyFor('Table', 'fileColumn'),
      onlyFor('Masks', 'directory'),
      onlyFor('Masks', 'suffix'),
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
  .describe('Makes each file a sample, an image or a WAV recording, and says where its label is.')
