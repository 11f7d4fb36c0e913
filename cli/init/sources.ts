// Turns the paths of `--data` into nodes, and links them into the campaign folder.
import { stat } from 'node:fs/promises'
import { basename, dirname, resolve } from 'node:path'
import type { Source } from '#data-readers/cells/source.ts'
import { withFileErrors } from '#util/files/bounded.ts'
import { formatList } from '#util/text/shorten.ts'
import type { InitFlags } from './flags.ts'
import { Question } from './question.ts'

export { type Source, withPath } from '#data-readers/cells/source.ts'

/** Leaves room for the suffixes of a ConfigMap or a duplicate within the 63 characters of a label. */
const MAX_NAME_LENGTH = 50
export const EXTENSION = /\.[^./]+(\.(gz|zst))?$/i

export async function findSource(path: string): Promise<Source> {
  return { path, isDirectory: (await withFileErrors(path, 'read', () => stat(path))).isDirectory() }
}

/** Names each node after its file or directory. If those names repeat, as in north/data.csv, the parent's is used. */
export function nameSources(sources: readonly Source[]): Map<string, Source> {
  const paths = sources.map(({ path }) => resolve(path))
  const twice = paths.findIndex((path, index) => paths.indexOf(path) < index)
  if (twice >= 0) throw new Error(`--data has ${sources[twice]?.path} twice; give each node its own data`)
  const own = sources.map(({ path, isDirectory }) =>
    isDirectory ? basename(resolve(path)) : basename(path).replace(EXTENSION, ''),
  )
  const parents = paths.map((path) => basename(dirname(path)))
  const names = toNodeNames(new Set(parents).size > new Set(own).size ? parents : own)
  return new Map(sources.map((source, index) => [names[index] ?? '', source]))
}

/** Returns distinct valid names. */
export function toNodeNames(texts: readonly string[]): string[] {
  const names = new Set<string>()
  for (const [index, text] of texts.entries()) {
    const base = toName(text, `node-${index + 1}`)
    let name = base
    for (let copy = 2; names.has(name); copy++) name = `${base}-${copy}`
    names.add(name)
  }
  return [...names]
}

/** Returns a valid name for a Kubernetes object. */
export function toName(text: string, fallback: string): string {
  const letters = text.normalize('NFKD').replaceAll(/\p{M}/gu, '').toLowerCase()
  const name = letters.replaceAll(/[^a-z0-9]+/g, '-').slice(0, MAX_NAME_LENGTH)
  return name.replaceAll(/^-|-$/g, '') || fallback
}

/** A single source must be split among nodes, and only a single one can be. */
export function checkSplit(
  flags: InitFlags,
  sources: Map<string, Source>,
  what: 'table' | 'directory',
): void {
  const isSplit = (flags.splitBy ?? flags.nodes) !== undefined
  const paths = [...sources.values()].map(({ path }) => path)
  if (isSplit && paths.length > 1)
    throw new Error(`only one ${what} can be split, but --data has ${paths.length}: ${formatList(paths, 5)}`)
  if (isSplit || paths.length > 1) return
  const [how, flag] = what === 'table' ? [', or by which column,', '--split-by COLUMN, '] : ['', '']
  const question = `There is one ${what}. Into how many nodes${how} should it be split?`
  throw new Question(question, 'nodes', `--nodes COUNT, ${flag}or one ${what} per node`)
}
