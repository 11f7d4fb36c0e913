// Extracts reasons, metrics and flags from the sources. Dashboards, alerts and scripts depend on these names.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Each list is sorted. */
export interface Names {
  /** Documented condition types, phases, condition reasons and event reasons. */
  readonly reasons: string[]
  readonly metrics: string[]
  readonly flags: string[]
}

/** Source directories to scan. A release may lack some of them. */
const SOURCE_DIRS = [
  ...['crds', 'operator', 'hub', 'edge-agent', 'site-agent', 'cli'],
  ...['federation', 'training', 'kernels', 'data-readers', 'util'].map((name) => `libraries/${name}`),
]
const REASON = /(?<=['\s])([A-Z][a-z]+[A-Za-z]*)(?=':|:|')/g
/** Matches a quoted metric name. Excludes `tributary_fl`, which is the name of the Python package. */
const METRIC = /'(tributary_(?!fl')[a-z_]+)'/g
/** Matches a flag definition: a flag with a value placeholder, or a bare flag passed to an option call. */
const FLAG = /(?:(?<=')(?=--[a-z-]+ [<[])|(?<=ption\(\s*')(?=--[a-z-]+'))(--[a-z-]+)/g
/** Matches a flag in the generated reference. FLAG misses flags that have a short form or are defined by a helper. */
const FLAG_IN_REFERENCE = /^\| `(?:-\w, )?(--[a-z-]+)/gm
const IN_DOCUMENTATION = /`([A-Z][a-z]+[A-Za-z]*)`/g

export function extractNames(sources: string): Names {
  const code = readCode(sources)
  const documentation = new Set(
    findUniqueMatches(
      readAllFiles([join(sources, 'docs')], (path) =>
        /(^|\/)docs\/((guides|kinds|reference|concepts)\/)?[a-z-]+\.md$/.test(path),
      ),
      IN_DOCUMENTATION,
    ),
  )
  const reference = readAllFiles([join(sources, 'docs')], (path) => path.endsWith('/reference/cli.md'))
  const flags = [...findUniqueMatches(code, FLAG), ...findUniqueMatches(reference, FLAG_IN_REFERENCE)]
  return {
    reasons: findUniqueMatches(code, REASON).filter((name) => documentation.has(name)),
    metrics: findUniqueMatches(code, METRIC),
    flags: [...new Set(flags)].sort(),
  }
}

/** All names that may be reasons. A released reason must stay in the code, but need not stay in the manual. */
export const listPossibleReasons = (sources: string): string[] => findUniqueMatches(readCode(sources), REASON)

function readCode(sources: string): string {
  return readAllFiles(SOURCE_DIRS.map((folder) => join(sources, folder)).filter(existsSync), isProduct)
}

function isProduct(path: string): boolean {
  return path.endsWith('.ts') && !/\.test\.ts$|\/(testing|testdata|generated|zoo)\//.test(path)
}

function readAllFiles(folders: readonly string[], include: (path: string) => boolean): string {
  const texts: string[] = []
  for (const folder of folders) {
    for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
      const path = join(entry.parentPath, entry.name)
      if (entry.isFile() && include(path)) texts.push(readFileSync(path, 'utf8'))
    }
  }
  return texts.join('\n')
}

function findUniqueMatches(text: string, pattern: RegExp): string[] {
  return [...new Set([...text.matchAll(pattern)].map(([, name = '']) => name))].sort()
}
