// The policy file of a site's owner. Every object is strict, so that a misspelled limit is an error.
import { isAbsolute } from 'node:path'
import { parse } from 'yaml'
import * as z from 'zod'
import { DatasetConfiguration } from '#data-readers/configuration.ts'
import { ALL_COLUMNS } from '#data-readers/table/column-rules.ts'
import { SettingsError } from '#edge-agent/settings-error.ts'
import { qualifiedName } from '#federation/model-name.ts'
import { BOUNDS } from '#federation/privacy/settings.ts'
import { areSameColumns } from '#federation/privacy/unit.ts'
import { isDigest } from '#util/digest.ts'
import { getErrorMessage } from '#util/errors.ts'
import { readFileBounded } from '#util/files/bounded.ts'
import { formatVersion } from '#util/files/format-version.ts'

const Activity = z.enum([
  'Training',
  'Survey',
  'Statistics',
  'Evaluation',
  'Preflight',
  'Trees',
  'PlainHistograms',
])
export type Activity = z.infer<typeof Activity>

const relativePath = z
  .string()
  .regex(
    /^[^./][^/]*(\/[^./][^/]*)*$/,
    'expected a path below the data set, without hidden or parent directories',
  )

const Name = z.string().min(1).max(256)

const reader = DatasetConfiguration.shape

const isUnique = (names: readonly string[]): boolean => new Set(names).size === names.length

/** The part of a data set's `columns` that describes the file. How rows are combined is the center's choice. */
const Conversions = z
  .array(
    reader.columns
      .unwrap()
      .element.pick({ name: true, unit: true, values: true, scale: true, offset: true, validRange: true }),
  )
  .min(1)
  .max(256)
  .refine(
    (all) => isUnique([ALL_COLUMNS, ...all.map(({ name }) => name)]),
    'expected one entry for each column, and none named *',
  )

const DatasetPolicy = z.strictObject({
  path: z.string().refine(isAbsolute, 'expected an absolute path').optional(),
  files: relativePath.optional(),
  /** The table of labels, or the directory of masks. */
  labels: relativePath.optional(),
  columns: z.array(Name).min(1).optional(),
  sqlite: z.strictObject({ table: Name }).optional(),
  sheet: Name.optional(),
  /** With this, `columns` lists tags. The two columns need not be listed, so no other setting can read them. */
  longForm: z.strictObject({ tagColumn: Name, valueColumn: Name }).optional(),
  /** The columns that identify a row's person. If set, minimum counts and guarantees apply to people, not rows. */
  person: z.preprocess((given) => (typeof given === 'string' ? [given] : given), BOUNDS.groupBy).optional(),
  /** Renames the file's columns. `columns`, `convert`, `person` and `require.groupBy` refer to the new names. */
  rename: reader.rename.refine(
    (names = {}) => isUnique(Object.values(names)),
    'expected a different new name for each column',
  ),
  convert: Conversions.optional(),
  missing: reader.missing,
  csv: reader.csv,
  /** Nobody approves a preflight, and the histograms of trees reveal more than other updates, so both must be listed. */
  allow: z.array(Activity).default(['Training', 'Survey', 'Statistics', 'Evaluation']),
  require: z
    .strictObject({
      guarantee: z.enum(['Any', 'Rows']),
      maxEpsilon: z.number().gt(0),
      /**
       * The ID columns of the protected unit. They default to the policy's `person`. Without that, each row is a unit.
       */
      groupBy: BOUNDS.groupBy,
      minMembers: BOUNDS.minMembers,
      minCount: z.int().min(1),
    })
    .partial()
    .default({}),
  budget: z.strictObject({ epsilon: z.number().gt(0), delta: z.number().gt(0).max(0.001) }).optional(),
})
export type DatasetPolicy = z.infer<typeof DatasetPolicy> & { path: string; sensor?: SensorData }

/** A data set of sensor readings, as the owner's DeviceProfile defines it. */
export interface SensorData extends Pick<DatasetConfiguration, 'calendar' | 'minCellCount'> {
  /** The collector's database. */
  readonly path: string
  readonly layout: Pick<
    DatasetConfiguration,
    'sqlite' | 'time' | 'groupBy' | 'reread' | 'collected' | 'stepSeconds'
  >
  readonly labelColumns: readonly string[] | undefined
}

/** What the owner's DeviceProfile adds to the policy. */
export interface ProfileFacts {
  readonly datasets: ReadonlyMap<string, SensorData>
  readonly namespace: string
  /** The names of the EdgeModels that the actuators obey. */
  readonly models: readonly string[]
}

const NO_PROFILE: ProfileFacts = { datasets: new Map(), namespace: '', models: [] }

/** The columns that identify whom the guarantee and the budget protect, such as a patient. Undefined: each row. */
export const getProtectedColumns = ({
  person,
  require,
}: Pick<DatasetPolicy, 'person' | 'require'>): string[] | undefined => person ?? require.groupBy

/** The settings of the reader that the owner has chosen instead of the center. */
export function getFixedSettings({
  sqlite,
  sheet,
  longForm,
}: DatasetPolicy): Record<string, string | object> {
  return { ...(sqlite && { sqlite }), ...(sheet && { sheet }), ...(longForm && { longForm }) }
}

type ReaderSettings = Pick<
  DatasetConfiguration,
  'sqlite' | 'sheet' | 'longForm' | 'rename' | 'columns' | 'missing' | 'csv'
>

/** All that the policy tells the readers. With these settings, they give the data as the center sees it. */
export function getReaderSettings(policy: DatasetPolicy): ReaderSettings {
  const { rename, convert: columns, missing, csv } = policy
  const own = Object.entries({ rename, columns, missing, csv }).filter(([, value]) => value !== undefined)
  return { ...getFixedSettings(policy), ...Object.fromEntries(own) }
}

const RegisteredTrainer = z.strictObject({
  command: z.array(z.string().min(1)).min(1),
  datasets: z.array(z.string()).min(1),
  user: z
    .string()
    .regex(/^[a-z_][\w-]*$/i, 'expected the name of a user')
    .optional(),
})
export type RegisteredTrainer = z.infer<typeof RegisteredTrainer>

const PolicyFile = z.strictObject({
  formatVersion,
  approval: z.enum(['EachCampaign', 'Once', 'Automatic']).default('Once'),
  models: z
    .array(z.string().refine(isDigest, 'expected a digest that tributary site pending shows'))
    .default([]),
  acceptance: z.enum(['Automatic', 'EachVersion']).default('Automatic'),
  messages: z.enum(['ReasonOnly', 'Full']).default('ReasonOnly'),
  serve: z.boolean().default(true),
  datasets: z.record(z.string(), DatasetPolicy).default({}),
  trainers: z.record(z.string(), RegisteredTrainer).default({}),
})

/** Maps, because the center chooses the names that are looked up. */
export interface SitePolicy extends Omit<z.infer<typeof PolicyFile>, 'datasets' | 'trainers'> {
  datasets: ReadonlyMap<string, DatasetPolicy>
  trainers: ReadonlyMap<string, RegisteredTrainer>
  /** The qualified names of the models whose versions need the owner's acceptance. */
  guarded?: readonly string[]
}

const MAX_POLICY_BYTES = 1024 * 1024

/** @param paths the values of --dataset, by name */
export async function readPolicy(
  file: string | undefined,
  paths: Readonly<Record<string, string>>,
  profile?: ProfileFacts,
): Promise<SitePolicy> {
  if (file === undefined) return toPolicy({ approval: 'EachCampaign' }, paths, profile)
  try {
    const value: unknown = parse((await readFileBounded(file, MAX_POLICY_BYTES)).toString())
    // An editor may have just truncated the file, which must not lift its limits.
    if (value === null) throw new Error('the file is empty; write at least one field, such as approval: Once')
    return toPolicy(value, paths, profile)
  } catch (error) {
    throw new SettingsError(`policy ${file}: ${getErrorMessage(error)}`)
  }
}

export function toPolicy(
  value: unknown,
  paths: Readonly<Record<string, string>> = {},
  profile = NO_PROFILE,
): SitePolicy {
  const { data: policy, error } = PolicyFile.safeParse(value)
  if (error) throw new Error(describeIssues(error))
  const datasets = new Map<string, DatasetPolicy>(
    [...Object.keys({ ...paths, ...policy.datasets }), ...profile.datasets.keys()].map((name) => {
      const rules = policy.datasets[name] ?? DatasetPolicy.parse({})
      const sensor = profile.datasets.get(name)
      if (sensor) {
        checkSensorRules(name, { path: paths[name], ...rules })
        return [name, { ...withPerson(name, rules), path: sensor.path, sensor }]
      }
      const [path, other] = new Set([rules.path ?? [], paths[name] ?? []].flat())
      if (path === undefined || other !== undefined)
        throw new Error(`datasets.${name}: give its path either here or with --dataset ${name}=PATH`)
      checkNewNames(name, rules)
      return [name, { ...withPerson(name, rules), path }]
    }),
  )
  for (const [name, trainer] of Object.entries(policy.trainers)) {
    const unknown = trainer.datasets.find((dataset) => !datasets.has(dataset))
    if (unknown !== undefined)
      throw new Error(`trainers.${name}.datasets: the site has no data set ${unknown}`)
    const live = trainer.datasets.find((dataset) => profile.datasets.has(dataset))
    if (live !== undefined)
      throw new Error(
        `trainers.${name}.datasets: ${live} is a sensor's readings, which no trainer may read; remove it`,
      )
  }
  if (!policy.serve && profile.models.length > 0)
    throw new Error(
      "serve: the profile's actuators need the site's models; remove it, or remove the actuators",
    )
  const guarded = profile.models.map((name) => qualifiedName({ namespace: profile.namespace, name }))
  return {
    ...policy,
    datasets,
    trainers: new Map(Object.entries(policy.trainers)),
    ...(policy.acceptance === 'EachVersion' && { guarded }),
  }
}

const FILE_RULES = [
  'path',
  'files',
  'labels',
  'sqlite',
  'sheet',
  'longForm',
  'rename',
  'convert',
  'missing',
  'csv',
] as const

function checkSensorRules(dataset: string, rules: z.infer<typeof DatasetPolicy>): void {
  const {
    require: { guarantee, groupBy, maxEpsilon },
    budget,
    person,
  } = rules
  const [ofRows] =
    Object.entries({
      budget,
      'require.guarantee': guarantee === 'Rows',
      'require.groupBy': groupBy,
      // With `person`, maxEpsilon limits each person's privacy loss, which needs a Rows guarantee.
      'require.maxEpsilon': person && guarantee !== 'Any' && maxEpsilon,
    }).find(([, value]) => value) ?? []
  if (ofRows)
    throw new Error(
      `datasets.${dataset}.${ofRows}: it needs a Rows guarantee, which cannot cover a sensor's growing readings; remove it, or export the readings to a file`,
    )
  const ofFiles = FILE_RULES.find((field) => rules[field] !== undefined)
  if (ofFiles)
    throw new Error(
      `datasets.${dataset}.${ofFiles}: it applies only to files, but the profile gives this data set a sensor; remove it${ofFiles === 'path' ? ' here and in --dataset' : ''}`,
    )
}

/** Allows the `person` columns, so that a campaign can group rows by person. The review refuses their other uses. */
function withPerson(dataset: string, rules: z.infer<typeof DatasetPolicy>): typeof rules {
  const { person, columns, require } = rules
  if (!person) return rules
  if (require.groupBy && !areSameColumns(person, require.groupBy))
    throw new Error(
      `datasets.${dataset}: person is ${person.join(', ')}, but require.groupBy is ${require.groupBy.join(', ')}; remove require.groupBy, because a guarantee protects the person`,
    )
  return { ...rules, ...(columns && { columns: [...new Set([...columns, ...person])] }) }
}

/** A conversion under the file's name would never apply. */
function checkNewNames(dataset: string, rules: z.infer<typeof DatasetPolicy>): void {
  const { rename = {}, convert = [] } = rules
  const old = [...convert.map(({ name }) => name), ...(getProtectedColumns(rules) ?? [])].find(
    (name) => Object.hasOwn(rename, name) && !Object.values(rename).includes(name),
  )
  if (old !== undefined)
    throw new Error(
      `datasets.${dataset}: ${old} is renamed, so write ${rename[old]} in convert, person and require.groupBy`,
    )
}

export function describeIssues({ issues }: z.ZodError): string {
  return issues
    .map(({ path, message }) => (path.length > 0 ? `${path.join('.')}: ${message}` : message))
    .join('; ')
}
