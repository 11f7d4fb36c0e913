// Merges the data sets of a campaign's profiles into the settings that its versions store. Pure.
import { digestConversions, isConverted, MIN_CLEAR_CODE, type Reading } from '#answers/reading.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { toSortedJson } from '#util/sorted-json.ts'
import { formatList } from '#util/text/shorten.ts'
import { buildNodeDataset, type NodeDataset } from './training-pod/dataset-config.ts'
import type { Observation } from './types.ts'

type Rules = NonNullable<NodeDataset['columns']>[number]

const MAX_NAMES = 5

/** Returns undefined while a profile is missing, because that profile may read its values differently. */
export function planReading({ campaign, model, profiles, missingProfiles }: Observation): string | undefined {
  const { usesReaders, publishes } = getCampaignType(campaign.spec)
  const config = model?.data ?? {}
  if (!usesReaders || !publishes || missingProfiles.length > 0 || (config.image ?? config.audio))
    return undefined
  const offers = profiles.flatMap(({ spec }) =>
    spec.datasets
      .filter(({ name }) => name === campaign.spec.dataset)
      .map((dataset) => ({
        dataset: buildNodeDataset(dataset, config),
        hasSites: spec.includeSites === true,
      })),
  )
  if (offers.length === 0) return undefined
  const datasets = offers.map(({ dataset }) => dataset)
  const hasSites = offers.some((offer) => offer.hasSites)
  const reading = mergeDatasets(datasets, hasSites)
  const datasetName = reading.dataset.columns?.some(isConverted) ? campaign.spec.dataset : undefined
  return toSortedJson({ ...reading, datasetName })
}

/** @param hasSites a site's owner may convert values too, and the center does not learn how */
export function mergeDatasets(datasets: readonly NodeDataset[], hasSites: boolean): Reading {
  const [first] = datasets as [NodeDataset]
  const byColumn = groupRules(datasets)
  const converted = [...byColumn]
    .filter(
      ([, all]) =>
        all.some(isConverted) && (hasSites || !agree(all, (one) => digestConversions({ columns: [one] }))),
    )
    .map(([name]) => name)
  const missing = [...new Set(datasets.flatMap((dataset) => dataset.missing ?? []))]
  const isDisputed = (code: string | number): boolean =>
    code !== '' &&
    Math.abs(Number(code)) < MIN_CLEAR_CODE &&
    !datasets.every((dataset) => dataset.missing?.map(Number).includes(Number(code)))
  const differing = [
    ...(hasSites ? [] : converted.map((name) => `the conversion of ${name}`)),
    ...missing.filter(isDisputed).map((code) => `the missing code ${code}`),
    ...listDifferences(datasets, [...byColumn.values()]),
  ]
  const columns = [...byColumn].map(([name, all]) => mergeRules(all, converted.includes(name)))
  return {
    formatVersion: 1,
    dataset: {
      missing: orNothing(missing.filter((code) => !isDisputed(code))),
      columns: orNothing(columns),
      rename: pickAgreed(datasets, ({ rename }) => rename),
      ...mergeSeries(datasets),
      // A model that names no columns takes all others.
      ...(!first.featureColumns && { labelColumns: first.labelColumns, weightColumn: first.weightColumn }),
    },
    maximumGapSeconds: first.window?.maximumGapSeconds,
    conflict: describeConflict(differing, converted),
    converted: orNothing(converted),
  }
}

const orNothing = <Item>(items: Item[]): Item[] | undefined => (items.length > 0 ? items : undefined)

const agree = <Item>(items: readonly Item[], pick: (item: Item) => unknown): boolean =>
  new Set(items.map((item) => toSortedJson(pick(item) ?? null))).size === 1

const pickAgreed = <Item, Value>(items: readonly Item[], pick: (item: Item) => Value): Value | undefined =>
  agree(items, pick) ? pick(items[0] as Item) : undefined

/** Returns each data set's rules for each input that any of them lists. */
function groupRules(datasets: readonly NodeDataset[]): Map<string, Rules[]> {
  const { featureColumns, labelColumns } = datasets[0] as NodeDataset
  const names = datasets
    .flatMap(({ columns = [] }) => columns.map(({ name }) => name))
    .filter((name) => name === '*' || (featureColumns?.includes(name) ?? !labelColumns.includes(name)))
  const find = (name: string) =>
    datasets.map(({ columns }) => columns?.find((rules) => rules.name === name) ?? { name })
  return new Map([...new Set(names)].map((name) => [name, find(name)]))
}

/** A value is valid if any profile accepts it. A range is in the raw unit, so it is useless without the conversion. */
function mergeRules(all: readonly Rules[], omitsConversion: boolean): Rules {
  const { validRange: _range, unit: _unit, values, scale, offset, ...others } = all[0] as Rules
  const minimum = Math.min(...all.map(({ validRange }) => validRange?.minimum ?? -Infinity))
  const maximum = Math.max(...all.map(({ validRange }) => validRange?.maximum ?? Infinity))
  const limits = Object.entries({ minimum, maximum }).filter(([, limit]) => Number.isFinite(limit))
  const validRange = limits.length > 0 ? Object.fromEntries(limits) : undefined
  return {
    ...others,
    ...(all.some(({ whenUnknown }) => whenUnknown === 'Missing') && { whenUnknown: 'Missing' }),
    ...(!omitsConversion && { values, scale, offset, validRange, unit: all.find(({ unit }) => unit)?.unit }),
  }
}

function getCalendar({ calendar, time, featureColumns }: NodeDataset): NodeDataset['calendar'] {
  const { hour, weekday, weekend, timeZone = time?.timeZone } = calendar ?? {}
  const isUsed = [hour, weekday, weekend].some((name) => name && (featureColumns?.includes(name) ?? true))
  return isUsed ? { hour, weekday, weekend, timeZone } : undefined
}

function listDifferences(datasets: readonly NodeDataset[], rules: readonly (readonly Rules[])[]): string[] {
  const pickSteps = ({ aggregate, carryForwardSeconds, whenMissing }: Rules) => [
    aggregate,
    carryForwardSeconds,
    whenMissing,
  ]
  const agreements = {
    calendar: agree(datasets, getCalendar),
    'time.timeZone': agree(datasets, (dataset) => getCalendar(dataset) && dataset.time?.timeZone),
    'how rows are combined into steps':
      agree(datasets, ({ stepSeconds, longForm }) => stepSeconds ?? longForm?.stepSeconds) &&
      rules.every((all) => agree(all, pickSteps)),
  }
  return Object.entries(agreements).flatMap(([what, isAgreed]) => (isAgreed ? [] : what))
}

/** The names of the time and group columns do not change a value, so profiles may differ in them. */
function mergeSeries(datasets: readonly NodeDataset[]): Partial<NodeDataset> {
  const [first] = datasets as [NodeDataset]
  const { column, timeOfDayColumn, timeZone = 'UTC' } = datasets.find(({ time }) => time)?.time ?? {}
  const detected =
    column === undefined ? undefined : { column, timeOfDayColumn, timeZone, format: 'Auto' as const }
  const isSeries = (first.window?.rows ?? 1) > 1 || (first.stepSeconds ?? first.longForm) !== undefined
  const groups = datasets.map(({ groupBy = [] }) => groupBy)
  return {
    time: pickAgreed(datasets, ({ time }) => time) ?? detected,
    groupBy: orNothing(groups.toSorted((one, other) => other.length - one.length)[0] ?? []),
    calendar: getCalendar(first),
    stepSeconds: first.stepSeconds,
    fillSteps: first.fillSteps,
    longForm: first.longForm,
    // A filter chooses the rows to train on, but in a series it also decides which rows are neighbors.
    where: isSeries ? pickAgreed(datasets, ({ where }) => where) : undefined,
    ...(datasets.every(({ collected }) => collected) && { collected: true }),
  }
}

function describeConflict(differing: readonly string[], converted: readonly string[]): string | undefined {
  if (differing.length > 0) return `its DeviceProfiles differ in ${formatList(differing, MAX_NAMES)}`
  if (converted.length === 0) return undefined
  return `sites took part in its training, so it does not store the conversion of ${formatList(converted, MAX_NAMES)}`
}
