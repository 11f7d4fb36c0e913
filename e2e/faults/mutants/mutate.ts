// Applies a mutant's edits to modules as they load, without changing files on disk. An edit that does not match throws,
// so a stale mutant cannot silently run the correct code.
import { readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Edit, Mutant } from './mutants.ts'

const ROOT = join(import.meta.dirname, '../../..')

/** Affects only modules that are loaded after this call. */
export function loadMutated({ edits }: Mutant): void {
  const byUrl = new Map(Object.entries(Object.groupBy(edits, ({ file }) => toFileUrl(file))))
  registerHooks({
    load: (url, context, next) => {
      const loaded = next(url, context)
      const own = byUrl.get(url)
      if (!own) return loaded
      return { ...loaded, source: applyEdits(toText(loaded.source), own) }
    },
  })
}

export function applyEdits(source: string, edits: readonly Edit[]): string {
  return edits.reduce((text, { file, from, to }) => {
    const found = text.split(from).length - 1
    if (found !== 1) throw new Error(`${file}: "${from}" occurs ${found} times, expected exactly once`)
    return text.replace(from, () => to)
  }, source)
}

export function readSource(file: string): string {
  return readFileSync(join(ROOT, file), 'utf8')
}

function toFileUrl(file: string): string {
  return pathToFileURL(join(ROOT, file)).href
}

function toText(source: unknown): string {
  return typeof source === 'string' ? source : Buffer.from(source as Uint8Array).toString('utf8')
}
