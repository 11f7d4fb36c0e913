// Combines the center's settings for reading a data set with the site's own paths.
import { realpath, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import * as z from 'zod'
import { DatasetConfiguration } from '#datasets/configuration.ts'
import type { Terms } from '#federation/sites/documents.ts'
import type { DatasetPolicy } from '../policy.ts'
import { Refusal } from '../refusal.ts'
import { parseSettings } from './proposal.ts'

export interface LocalDataset {
  /** The readers stay inside this directory. */
  readonly dir: string
  /** The file, or the pattern of the files. */
  readonly path: string
  readonly files: string | undefined
  /** The JSON that a training pod gets. */
  readonly configuration: string
}

const PATH_FIELDS = ['path', 'files', 'labelsFrom', 'collected', 'frames']
const Labels = z
  .looseObject({
    type: z.string(),
    suffix: z
      .string()
      .regex(/^[^/]*$/)
      .optional(),
  })
  .optional()
const LABEL_PATHS = new Map([
  ['Table', 'file'],
  ['LabelStudio', 'file'],
  ['Masks', 'directory'],
])

export async function locateFiles({
  path,
  files,
}: DatasetPolicy): Promise<Omit<LocalDataset, 'configuration'>> {
  const [, root = path, pattern = files] = /^([^*?]+)\/([^/]*[*?].*)$/s.exec(path) ?? []
  const real = await realpath(root)
  if (!(await stat(real)).isDirectory()) return { dir: dirname(real), path: real, files: undefined }
  return { dir: real, path: join(real, pattern ?? '**/*'), files: pattern ?? '**/*' }
}

export async function locateDataset(
  policy: DatasetPolicy,
  { dataset, data, trainer }: Pick<Terms, 'dataset' | 'data' | 'trainer'>,
): Promise<LocalDataset> {
  const labels = parseSettings(Labels, data['labels'])
  const given =
    PATH_FIELDS.find((field) => field in data) ??
    ['file', 'directory'].find((field) => labels?.[field] !== undefined)
  if (given) throw new Refusal(`the assignment sets ${given}, but only the site chooses its paths`)
  const field = labels && LABEL_PATHS.get(labels.type)
  if (field && !policy.labels)
    throw new Refusal(
      `labels of type ${labels.type} need datasets.${dataset}.labels in the site's policy, which names their ${field}`,
    )
  const found = await locateFiles(policy).catch(() => {
    throw new Refusal(`the site cannot open its data set ${dataset}`)
  })
  const media = labels && {
    files: found.files,
    labels: { ...labels, ...(field && { [field]: policy.labels }) },
  }
  const configuration = { ...data, path: found.path, ...media }
  // A registered trainer reads the files in its own way.
  if (trainer === undefined) parseSettings(DatasetConfiguration, configuration)
  return { ...found, configuration: JSON.stringify(configuration) }
}
