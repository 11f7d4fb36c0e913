// Formats the inspection of one device's images or recordings for the terminal.
import { describeLoss } from '#federation/wire/reports/data-report.ts'
import { formatBinaryBytes, formatBytesIn } from '#util/text/bytes.ts'
import { formatPercent } from '#util/text/percent.ts'
import { formatMediaInput } from '../../output/media.ts'
import { formatColumns, formatSections, formatSkipped, truncateList } from '../format.ts'
import type { CacheNeed, FilesInspection } from './inspect-files.ts'
import type { FileClass, FileExample } from './labels.ts'
import type { Range } from './tally.ts'

const MAX_VALUES = 24
const MEBIBYTE = 2 ** 20

export function formatFilesInspection(inspection: FilesInspection): string {
  const { input, cache, notes, error, examples } = inspection
  const loss = describeLoss(inspection)
  // Only a compiled model gives the real input, and with it the cache's size.
  const described = input && cache && formatMediaInput(input)
  return formatSections(inspection, {
    format: formatFormats(inspection),
    size: formatSizes(inspection),
    input: described ? [described] : [],
    columns: formatColumns(inspection.columns ?? []),
    inputs: inspection.inputs ?? [],
    samples: formatSamples(inspection),
    cache: cache ? [formatCache(cache)] : [],
    skipped: formatSkipped(inspection),
    warning: [...(loss === undefined ? [] : [loss]), ...(cache ? warnAboutCache(cache) : [])],
    notes,
    examples: examples.map(formatExample),
    REJECTED: error === null ? [] : [error],
  })
}

function formatFormats({ formats, bytes }: FilesInspection): string[] {
  const counts = Object.entries(formats)
    .sort(([, one], [, other]) => other - one)
    .map(([format, count]) => `${count} ${format}`)
  return counts.length === 0 ? [] : [`${truncateList(counts, MAX_VALUES).join(', ')}; ${formatSize(bytes)}`]
}

function formatSizes({ sizes, seconds }: FilesInspection): string[] {
  const describe = <Value>(range: Range<Value>, format: (value: Value) => string, unit: string): string => {
    const [smallest, median, largest] = [range.smallest, range.median, range.largest].map(format)
    return smallest === median && median === largest
      ? `${median} ${unit}`
      : `${smallest} to ${largest} ${unit}, median ${median}`
  }
  if (sizes) return [describe(sizes, (size) => size.join(' × '), 'pixels')]
  return seconds ? [describe(seconds, (value) => value.toFixed(2), 'seconds')] : []
}

function formatSamples({ samples, heldOut, classes, hasMasks, error }: FilesInspection): string[] {
  if (samples === 0 && error !== null) return []
  const total = `${samples} files${heldOut === null ? '' : `, ${heldOut} of them held out`}`
  if (!classes) return [total]
  if (hasMasks) {
    const pixels = classes.reduce((sum, entry) => sum + entry.samples, 0)
    return [
      total,
      `pixels by class: ${formatClasses(classes, (entry) => formatPercent(entry.samples / (pixels || 1)))}`,
    ]
  }
  const held = heldOut === null ? [] : [`held out: ${formatClasses(classes, (entry) => entry.heldOut ?? 0)}`]
  return [total, `by class: ${formatClasses(classes, (entry) => entry.samples)}`, ...held]
}

function formatClasses(
  classes: readonly FileClass[],
  getValue: (entry: FileClass) => string | number,
): string {
  return truncateList(
    classes.map((entry) => `${entry.name}: ${getValue(entry)}`),
    MAX_VALUES,
  ).join(', ')
}

function formatCache({ samples, features, limit }: CacheNeed): string {
  const backbone = features > 0 ? `, ${formatSize(features)} for the features of the frozen layers` : ''
  return `${formatSize(samples)} for decoded samples${backbone}; cacheSize is ${formatSize(limit)}`
}

/** A cacheSize of 0 is deliberate. */
function warnAboutCache({ samples, features, limit }: CacheNeed): string[] {
  const needed = Math.max(samples, features)
  if (limit === 0 || needed <= limit) return []
  return [
    `the cache is too small, which slows training; set the data set's cacheSize to at least ${Math.ceil(needed / MEBIBYTE)}Mi`,
  ]
}

function formatSize(bytes: number): string {
  return bytes < MEBIBYTE ? formatBytesIn(bytes, 'KiB', 'ceil') : formatBinaryBytes(bytes)
}

function formatExample({ file, labels }: FileExample): string {
  const texts = truncateList(
    labels.map((label) => String(label ?? 'ignored')),
    MAX_VALUES,
  )
  return texts.length === 0 ? file : `${file} -> ${texts.join(' ')}`
}
