/* Renders recorded results as a Markdown page, with one table per part and missed goals marked. */
import { type Row, formatWithUnit } from './rows.ts'
import type { Part, ResultsFile } from './record.ts'

export interface Page {
  readonly title: string
  /** The command that measures all parts, or one part with `T=<directory>/<part>`. */
  readonly command: string
  readonly folder: string
  readonly intro: string
  /** Parts by name, in page order. */
  readonly parts: Readonly<Record<string, PartDescription>>
  /** Whether the command fails when a goal is missed. */
  readonly mustReach?: boolean
}

export interface PartDescription {
  /** A few short sentences on what is measured, how, and why any goals are missed. */
  readonly text: string
  /** The rows to show, keyed by their recorded names. Default: all rows. */
  readonly headlines?: Headlines
}

type Headlines = Readonly<Record<string, readonly [figure: string, peer: string]>>

export function renderMarkdown(page: Page, recorded: ResultsFile): string {
  const { machine, versions, rows, parts } = recorded
  const order = Object.keys(page.parts)
  const sections = parts.toSorted((a, b) => order.indexOf(a.name) - order.indexOf(b.name))
  const head = [
    `# ${page.title}`,
    '',
    page.intro,
    '',
    '| | |',
    '|---|---|',
    `| goals | ${formatReached(rows)} reached |`,
    `| machine | ${machine} |`,
    `| versions | ${Object.entries(versions)
      .map(([name, version]) => `${name} ${version}`)
      .join(', ')} |`,
  ]
  return `${[...head, ...sections.flatMap((part) => section(page, part))].join('\n')}\n`
}

/** Base name of the page, its JSON file and its plot directory. */
export function getPageName({ title }: Page): string {
  return title.toLowerCase()
}

function section(page: Page, { name, date, machine, rows, plots }: Part): string[] {
  const { text, headlines } = page.parts[name] ?? { text: '' }
  const picture = `${getPageName(page)}/${name}`
  const all = headlines ? `; ${formatReached(rows)} goals reached: [all rows](${picture}.svg)` : ''
  const pictures = plots.map(({ title }, index) => `- [${title}](${picture}-${index + 1}.svg)`)
  return [
    '',
    `## ${name}`,
    '',
    ...(text === '' ? [] : [text, '']),
    `\`${page.command} T=${page.folder}/${name}\`, ${date}${machine === undefined ? '' : `, on ${machine}`}${all}`,
    '',
    ...(headlines ? headlineTable(headlines, rows) : table(rows)),
    ...(pictures.length === 0 ? [] : ['', ...pictures]),
  ]
}

function formatReached(rows: readonly Pick<Row, 'reached'>[]): string {
  return `${rows.filter(({ reached }) => reached).length} of ${rows.length}`
}

/** Skips headlines that have no recorded row. */
function headlineTable(headlines: Headlines, rows: readonly Row[]): string[] {
  const lines = Object.entries(headlines).flatMap(([name, shown]) =>
    rows.filter((row) => row.name === name).map((row) => line([...shown, ...formatResultCells(row)])),
  )
  return ['| | beside | reached | goal |', '|---|---|---|---|', ...lines]
}

function table(rows: readonly Row[]): string[] {
  const lines = rows.map((row) => line([row.name, ...formatResultCells(row, row.note)]))
  return ['| | reached | goal |', '|---|---|---|', ...lines]
}

function formatResultCells({ value, unit, goal, direction, reached }: Row, reason = ''): string[] {
  const figure = value === null ? 'not measured' : formatWithUnit(value, unit)
  const bound = `${direction === 'atLeast' ? '≥' : '≤'} ${formatWithUnit(goal, unit)}`
  return [figure, reached ? bound : `${bound}, **missed**${reason === '' ? '' : `: ${reason}`}`]
}

function line(cells: readonly string[]): string {
  return `| ${cells.map((cell) => cell.replaceAll('|', '\\|').replaceAll('\n', ' ')).join(' | ')} |`
}
