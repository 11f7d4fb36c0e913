/*
 * A page of figures as Markdown, from what was recorded: a table for each part, with the goals that were missed.
 */
import { type Row, withUnit } from '../rows.ts'
import type { Part, Recorded } from './record.ts'

export interface Page {
  readonly title: string
  /** What measures everything; with `T=<folder>/<part>` one part. */
  readonly command: string
  readonly folder: string
  readonly intro: string
  /** By name, in the order of the page. */
  readonly parts: Readonly<Record<string, About>>
  /** Whether the command fails when a goal is missed. */
  readonly mustReach?: boolean
}

export interface About {
  /** What is measured and how, and why goals are missed: a few short sentences. */
  readonly text: string
  /** The rows that the page shows, by their recorded names; all unless given. */
  readonly headlines?: Headlines
}

type Headlines = Readonly<Record<string, readonly [figure: string, peer: string]>>

export function markdown(page: Page, recorded: Recorded): string {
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
    `| goals | ${reachedOf(rows)} reached |`,
    `| machine | ${machine} |`,
    `| versions | ${Object.entries(versions)
      .map(([name, version]) => `${name} ${version}`)
      .join(', ')} |`,
  ]
  return `${[...head, ...sections.flatMap((part) => section(page, part))].join('\n')}\n`
}

/** The page, its JSON and the folder of its plots have this name. */
export function fileNameOf({ title }: Page): string {
  return title.toLowerCase()
}

function section(page: Page, { name, date, machine, rows, plots }: Part): string[] {
  const { text, headlines } = page.parts[name] ?? { text: '' }
  const picture = `${fileNameOf(page)}/${name}`
  const all = headlines ? `; ${reachedOf(rows)} goals reached: [all rows](${picture}.svg)` : ''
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

function reachedOf(rows: readonly Pick<Row, 'reached'>[]): string {
  return `${rows.filter(({ reached }) => reached).length} of ${rows.length}`
}

/** Leaves out headlines whose row was not recorded. */
function headlineTable(headlines: Headlines, rows: readonly Row[]): string[] {
  const lines = Object.entries(headlines).flatMap(([name, shown]) =>
    rows.filter((row) => row.name === name).map((row) => line([...shown, ...judged(row)])),
  )
  return ['| | beside | reached | goal |', '|---|---|---|---|', ...lines]
}

function table(rows: readonly Row[]): string[] {
  const lines = rows.map((row) => line([row.name, ...judged(row, row.note)]))
  return ['| | reached | goal |', '|---|---|---|', ...lines]
}

function judged({ value, unit, goal, direction, reached }: Row, reason = ''): string[] {
  const figure = value === null ? 'not measured' : withUnit(value, unit)
  const bound = `${direction === 'atLeast' ? '≥' : '≤'} ${withUnit(goal, unit)}`
  return [figure, reached ? bound : `${bound}, **missed**${reason === '' ? '' : `: ${reason}`}`]
}

function line(cells: readonly string[]): string {
  return `| ${cells.map((cell) => cell.replaceAll('|', '\\|').replaceAll('\n', ' ')).join(' | ')} |`
}
