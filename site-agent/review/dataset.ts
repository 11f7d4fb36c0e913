// Combines the center's settings for reading a data set with the site's own paths and limits.
import * as z from 'zod'
import { DatasetConfiguration } from '#data-readers/configuration.ts'
import { toLooseName } from '#data-readers/table/match-columns.ts'
import { UNCOVERED, maySkipRows } from '#federation/privacy/uncovered.ts'
import { type Terms, digestValue } from '#federation/sites/documents.ts'
import { type DatasetPolicy, getFixedSettings, getReaderSettings } from '../policy.ts'
import { Refusal } from '../refusal.ts'
import { checkColumns } from './columns.ts'
import { type LocalFiles, locateFiles } from './files.ts'
import { addOwnSettings, checkOwnSettings, omitOwnSettings } from './own-settings.ts'
import { type Proposal, parseSettings } from './proposal.ts'
import { getSensorSettings, omitLayout } from './readings.ts'

export interface LocalDataset extends LocalFiles {
  /** The JSON that a training pod gets. */
  readonly configuration: string
  /** The reader settings that the site adds to the center's, such as the policy's `rename`. */
  readonly own?: Terms['data']
  /** Set if the labels come from another data set. */
  readonly log?: LocalFiles & { readonly name: string }
}

export interface Reading
  extends Pick<Terms, 'dataset' | 'data' | 'trainer'>, Partial<Pick<Proposal, 'rows'>> {
  /** This data set only supplies the labels for another one. */
  readonly isLog?: true
  /** The labels are read from another data set. */
  readonly hasLog?: true
}

const PATH_FIELDS = ['path', 'files', 'onlyFiles', 'labelsFrom', 'frames']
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

export async function locateDataset(policy: DatasetPolicy, reading: Reading): Promise<LocalDataset> {
  const { dataset, data, trainer } = reading
  const labels = parseSettings(Labels, data['labels'])
  const given =
    PATH_FIELDS.find((field) => field in data) ??
    ['file', 'directory'].find((field) => labels?.[field] !== undefined)
  if (given) throw new Refusal(`the assignment sets ${given}, but only the site chooses its paths`)
  if ('person' in data)
    throw new Refusal("the assignment sets person, which only follows from the site's policy")
  if ('protectedUnit' in data)
    throw new Refusal('the assignment sets protectedUnit, which only follows from the guarantee')
  const field = labels && LABEL_PATHS.get(labels.type)
  if (field && !policy.labels)
    throw new Refusal(
      `labels of type ${labels.type} need datasets.${dataset}.labels in the site's policy, which names their ${field}`,
    )
  const ofSensor = getSensorSettings(policy, reading)
  const found = await openFiles(policy, { dataset, data, trainer })
  const media = labels && {
    files: found.files,
    labels: { ...labels, ...(field && { [field]: policy.labels }) },
  }
  const configuration = {
    ...data,
    ...ofSensor,
    path: found.path,
    onlyFiles: found.onlyFiles,
    ...media,
    ...limitReading(policy, reading),
  }
  // A registered trainer reads the files in its own way.
  if (trainer !== undefined) return { ...found, configuration: JSON.stringify(configuration) }
  const own = {
    ...ofSensor,
    ...applyPolicy(policy, reading, parseSettings(DatasetConfiguration, configuration)),
  }
  // Together, the two lists of columns or markers may be too long.
  parseSettings(DatasetConfiguration, { ...configuration, ...own })
  return { ...found, own, configuration: JSON.stringify({ ...configuration, ...own }) }
}

function applyPolicy(policy: DatasetPolicy, reading: Reading, settings: DatasetConfiguration) {
  const { dataset, rows, isLog, hasLog } = reading
  const read = { ...settings, ...(isLog && { featureColumns: [] }), ...(hasLog && { labelColumns: [] }) }
  const center = omitOwnSettings(policy, policy.sensor ? omitLayout(dataset, read) : read)
  if (policy.columns)
    checkColumns(dataset, policy.columns, policy.longForm ? { ...center, longForm: undefined } : center)
  checkOwnSettings(dataset, policy, center, rows?.groupBy)
  if (rows && maySkipRows(policy.csv)) throw new Refusal(`in the site's policy, ${UNCOVERED.skipLines}`)
  return addOwnSettings(policy, center)
}

async function openFiles(policy: DatasetPolicy, { dataset, trainer }: Reading): Promise<LocalFiles> {
  const found = await locateFiles(policy).catch(() => {
    throw new Refusal(`the site cannot open its data set ${dataset}`)
  })
  if (trainer === undefined || !found.overlaps) return found
  throw new Refusal(
    `a trainer gets one pattern, but the site's policy has two for data set ${dataset}; its owner must set path to the directory, and name the files only in files`,
  )
}

/** Returns the settings that the policy adds to the center's. */
function limitReading(policy: DatasetPolicy, { dataset, data, trainer, rows }: Reading): object {
  const { columns, convert, person } = policy
  const fixed = Object.entries(getFixedSettings(policy))
  if (trainer !== undefined && (columns ?? Object.keys(getReaderSettings(policy)).length > 0))
    throw new Refusal(
      `the site's policy limits or changes the columns, table or sheet of data set ${dataset}, so no trainer may read its files`,
    )
  if (trainer !== undefined && person)
    throw new Refusal(
      `the site's policy names the person of data set ${dataset}, so no trainer may read its files: the site could not count the people behind its results`,
    )
  const settings = fixed.map(([field, own]) => {
    const given = data[field] ?? own
    // The center may add to an object, such as the step of a long table.
    const value = typeof own === 'object' ? { ...given, ...own } : own
    if (digestValue(given) === digestValue(value)) return [field, value] as const
    throw new Refusal(
      `the site's policy sets ${field} of data set ${dataset} to another value; omit it in the site's DeviceProfile`,
    )
  })
  // An inferred column is read without its conversion.
  const converted = new Set(convert?.map(({ name }) => toLooseName(name)))
  const inferable = (columns ?? []).filter((name) => !converted.has(toLooseName(name)))
  return {
    ...Object.fromEntries(settings),
    ...((columns ?? convert) && { inferableColumns: inferable }),
    // Omit `person` under a Rows guarantee, which already groups rows by person and turns the minimum counts off.
    ...(person && !rows && { person, ...('labels' in data && { groupBy: data['groupBy'] ?? person }) }),
    // Under a Rows guarantee, the noise protects even one chosen row, and this failure would reveal it.
    ...('where' in data && { minFilteredRows: rows ? undefined : policy.require.minCount }),
  }
}
