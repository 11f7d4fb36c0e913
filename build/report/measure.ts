/*
 * Runs each program (part) of a report page and writes the Markdown, JSON and plots. A failed part keeps its old rows.
 * `main.ts [<directory>/<part> …]` runs the given parts (default: all).
 * `main.ts --collect DIR` runs nothing and reads DIR/<part>.json, as written with --out.
 * `main.ts --page` runs nothing and regenerates the page from its JSON.
 */
import { spawnSync } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { parseArgs } from 'node:util'

import { Result } from './rows.ts'
import { getPageName, renderMarkdown, type Page } from './page.ts'
import { type PartResult, ResultsFile, mergeResults } from './record.ts'
import { describeMachine, readVersions } from './environment.ts'
import { renderLineChart } from './svg.ts'

const ROOT = join(import.meta.dirname, '../..')
const DOCS = join(ROOT, 'docs', 'reference')

/** The page lists the versions of the npm packages in `packages`. */
export function measurePage(page: Page, packages: readonly string[]): void {
  const { positionals, values } = parseArgs({
    allowPositionals: true,
    options: { collect: { type: 'string' }, page: { type: 'boolean', default: false } },
  })
  const json = join(DOCS, `${getPageName(page)}.json`)
  const previous = existsSync(json) ? ResultsFile.parse(JSON.parse(readFileSync(json, 'utf8'))) : undefined
  if (values.page && previous) {
    writePage(page, previous)
    return
  }
  const names = selectParts(page, positionals)
  const measured = values.collect === undefined ? runAll(page, names) : readAll(names, values.collect)
  const failed = values.collect === undefined ? names.filter((name) => !hasPart(measured, name)) : []
  const recorded = mergeResults(previous, measured, {
    machine: describeMachine(),
    versions: readVersions(packages),
    command: page.command,
    date: new Date().toISOString().slice(0, 10),
  })
  writeFileSync(json, `${JSON.stringify(recorded, null, 2)}\n`)
  writePage(page, recorded)
  if (failed.length > 0) process.stderr.write(`failed (previous results kept): ${failed.join(', ')}\n`)
  const missed = page.mustReach && measured.some(({ result }) => result.rows.some((row) => !row.reached))
  if (failed.length > 0 || missed) process.exitCode = 1
}

/** Returns the parts to run, in page order. Parts that the page does not list come last. */
function selectParts({ folder, parts }: Page, paths: readonly string[]): string[] {
  const chosen = paths.map((path) => basename(path))
  const present = readdirSync(join(ROOT, folder))
    .filter((name) => existsSync(join(ROOT, folder, name, 'main.ts')))
    .sort()
  for (const name of chosen) {
    if (!present.includes(name)) throw new Error(`${folder}/${name}: expected one of ${present.join(', ')}`)
  }
  return [...new Set([...Object.keys(parts), ...present])].filter(
    (name) => present.includes(name) && (chosen.length === 0 || chosen.includes(name)),
  )
}

function runAll({ folder }: Page, names: readonly string[]): PartResult[] {
  using results = mkdtempDisposableSync(join(tmpdir(), 'tributary-figures-'))
  for (const name of names) {
    process.stdout.write(`\n=== ${folder}/${name}\n`)
    const args = [
      '--expose-gc',
      join(ROOT, folder, name, 'main.ts'),
      '--out',
      join(results.path, `${name}.json`),
    ]
    spawnSync(process.execPath, args, { stdio: 'inherit' })
  }
  return readAll(names, results.path)
}

function readAll(names: readonly string[], folder: string): PartResult[] {
  return names
    .map((name) => ({ name, path: join(folder, `${name}.json`) }))
    .filter(({ path }) => existsSync(path))
    .map(({ name, path }) => ({ name, result: Result.parse(JSON.parse(readFileSync(path, 'utf8'))) }))
}

function hasPart(measured: readonly PartResult[], name: string): boolean {
  return measured.some((part) => part.name === name)
}

function writePage(page: Page, recorded: ResultsFile): void {
  const file = join(DOCS, getPageName(page))
  writeFileSync(`${file}.md`, renderMarkdown(page, recorded))
  for (const { name, plots } of recorded.parts) {
    for (const [index, plot] of plots.entries()) {
      mkdirSync(file, { recursive: true })
      writeFileSync(join(file, `${name}-${index + 1}.svg`), renderLineChart(plot))
    }
  }
}
