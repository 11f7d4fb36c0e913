/* Renders results as Markdown: headlines, then one table per part (benchmark program). Goals appear only in the JSON. */
import { type Row, formatWithUnit } from './rows.ts'
import type { Part, ResultsFile } from './record.ts'

/** A longer note is cut at its first semicolon; the JSON file has the rest. */
const MAX_NOTE_LENGTH = 100

export interface Page {
  readonly title: string
  /** The command that measures all parts. With `T=<directory>/<part>`, it measures only that part. */
  readonly command: string
  readonly folder: string
  readonly intro: string
  /** The tables that open the page, by title. Their figures come from the recorded rows. */
  readonly headlines?: Readonly<Record<string, readonly Headline[]>>
  /** Parts by name, in page order. */
  readonly parts: Readonly<Record<string, PartDescription>>
  /** Whether the command fails when a goal is missed. */
  readonly mustReach?: boolean
}

/** `row` must match the name of exactly one row of the part. */
type Headline = readonly [label: string, part: string, row: RegExp]

export interface PartDescription {
  /** What is measured, how, and with which caveats. */
  readonly text: string
  /** Selects rows by name (default: all). The comparison that Tributary loses by the most is always shown. */
  readonly show?: RegExp
  readonly hideNotes?: boolean
}

export function renderMarkdown(page: Page, recorded: ResultsFile): string {
  const { machine, versions, parts } = recorded
  const order = Object.keys(page.parts)
  const sections = parts.toSorted((a, b) => order.indexOf(a.name) - order.indexOf(b.name))
  const behind = sections.flatMap(({ name, rows }) =>
    rows.some(isWorse) ? [`[${name}](#${name}) (${countLosses(rows)})`] : [],
  )
  const paragraphs = [
    `# ${page.title}`,
    page.intro,
    ...Object.entries(page.headlines ?? {}).map(([title, headlines]) =>
      formatTable(
        title,
        headlines.map((headline) => formatHeadline(page, parts, headline)),
      ),
    ),
    ...(behind.length === 0 ? [] : [`Tributary is behind in these comparisons: ${behind.join(', ')}.`]),
    `Hardware, unless a section names another machine: ${machine}.`,
    ...sections.flatMap((part) => renderSection(page, part)),
    '## versions',
    `Unless a section names other versions: ${formatVersions(versions)}.`,
  ]
  return `${paragraphs.join('\n\n')}\n`
}

/** Base name of the page, its JSON file and its plot directory. */
export function getPageName({ title }: Page): string {
  return title.toLowerCase()
}

function formatHeadline(page: Page, parts: readonly Part[], [label, part, pattern]: Headline): string[] {
  const rows = parts.find(({ name }) => name === part)?.rows ?? []
  const [row, another] = rows.filter(({ name }) => pattern.test(name))
  if (!row || another)
    throw new Error(`headline "${label}": ${pattern} must match exactly one row of ${part}`)
  return [`[${label}](#${part})`, ...formatOutcome(page, row)]
}

function renderSection(page: Page, { name, date, machine, versions, rows, plots }: Part): string[] {
  const { text, show, hideNotes } = page.parts[name] ?? { text: '' }
  const [worst] = rows.filter(isWorse).toSorted((a, b) => Number(a.value) - Number(b.value))
  const shown = rows.filter((row) => (show?.test(row.name) ?? true) || row === worst)
  const run = [date, machine && `on ${machine}`, versions && `with ${formatVersions(versions)}`].filter(
    Boolean,
  )
  const summary = [
    `\`${page.command} T=${page.folder}/${name}\`, ${run.join(', ')}`,
    ...(worst ? [`**Tributary is behind in ${countLosses(rows)} comparisons**`] : []),
  ]
  const links = plots.map(({ title }, index) => `- [${title}](${getPageName(page)}/${name}-${index + 1}.svg)`)
  const table = shown.map((row) => [row.name, ...formatOutcome(page, row, hideNotes)])
  return [`## ${name}`, text, summary.join('. '), formatTable('Measurement', table), links.join('\n')].filter(
    (paragraph) => paragraph !== '',
  )
}

function formatVersions(versions: ResultsFile['versions']): string {
  return Object.entries(versions)
    .map(([name, version]) => `${name} ${version}`)
    .join(', ')
}

function formatOutcome({ mustReach }: Page, row: Row, hideNote = false): string[] {
  if (mustReach && !row.reached) return [`${formatResult(row)}, **failed**`, row.note]
  return [formatResult(row), hideNote ? '' : shortenNote(row.note)]
}

function countLosses(rows: readonly Row[]): string {
  return `${rows.filter(isWorse).length} of ${rows.filter(isComparison).length}`
}

/** A comparison is a ratio to another system, with a lower bound as its goal. Above 1, Tributary is better. */
function isComparison({ value, unit, direction }: Row): boolean {
  return unit === 'x' && direction === 'atLeast' && value !== null
}

function isWorse(row: Row): boolean {
  return isComparison(row) && Number(row.value) < 1
}

/** Describes a ratio as "faster" or "slower". For memory, size or bytes, the words are "smaller" or "larger". */
function formatResult(row: Row): string {
  const { name, value, unit, direction } = row
  if (value === null) return 'not measured'
  if (unit !== 'x') return formatWithUnit(value, unit)
  if (direction === 'atMost') return `${formatWithUnit(value, unit)} (lower is better)`
  const [better, worse] = /(?<!in )memory|size|bytes/.test(name)
    ? ['smaller', 'larger']
    : ['faster', 'slower']
  return isWorse(row)
    ? `**${formatWithUnit(1 / value, unit)} ${worse}**`
    : `${formatWithUnit(value, unit)} ${better}`
}

function shortenNote(note: string): string {
  const figures = note.replace(/ \([^()]*best of [^()]*\)/, '')
  return figures.length > MAX_NOTE_LENGTH ? figures.replace(/;.*/s, '') : figures
}

function formatTable(title: string, rows: readonly string[][]): string {
  return [`| ${title} | Result | Details |`, '|---|---|---|', ...rows.map(formatTableRow)].join('\n')
}

function formatTableRow(cells: readonly string[]): string {
  return `| ${cells.map((cell) => cell.replaceAll('|', '\\|').replaceAll('\n', ' ')).join(' | ')} |`
}
