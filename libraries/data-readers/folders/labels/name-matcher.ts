// Finds the file that a cell of a label table names: by its path, the end of its path, or a longer path from another
// machine. The extension may be left out. A name that fits several files matches none of them.
import type { FileList } from '../file-list.ts'
import { lowerMediaExtension, removeMediaExtension } from '../file-names.ts'
import { HashMap, hashText } from '../hash.ts'

export const NO_FILE = -1
export const SEVERAL_FILES = -2

/** Hash seeds, which keep whole paths and their ends apart. */
const SEED = { whole: 0, end: 1 }

export class NameMatcher {
  readonly #files: HashMap

  constructor(files: Pick<FileList, 'count' | 'getName'>) {
    let keys = 0
    for (let index = 0; index < files.count; index++) keys += 2 * files.getName(index).split('/').length
    this.#files = new HashMap(keys)
    for (let index = 0; index < files.count; index++) {
      for (const [at, end] of listEnds(lowerMediaExtension(files.getName(index))).entries()) {
        this.#add(hashText(end, at === 0 ? SEED.whole : SEED.end), index)
        this.#add(hashText(removeMediaExtension(end), at === 0 ? SEED.whole : SEED.end), index)
      }
    }
  }

  /** Returns the file's index, NO_FILE or SEVERAL_FILES. */
  match(cell: string): number {
    const [path = '', ...ends] = listEnds(normalizeCell(cell))
    let found = this.#find(path, SEED.whole) ?? this.#find(path, SEED.end)
    for (const end of ends) found ??= this.#find(end, SEED.whole)
    return found ?? NO_FILE
  }

  /** Like `match`, but ignores the cell's directories. */
  matchBaseName(cell: string): number {
    return this.match(listEnds(normalizeCell(cell)).at(-1) ?? '')
  }

  #find(path: string, seed: number): number | undefined {
    return this.#files.get(hashText(path, seed))
  }

  #add(key: number, index: number): void {
    this.#files.set(key, (this.#files.get(key) ?? index) === index ? index : SEVERAL_FILES)
  }
}

function normalizeCell(cell: string): string {
  const parts = cell.normalize('NFC').split(/[/\\]/)
  return lowerMediaExtension(parts.filter((part) => !/^\.{0,2}$/.test(part)).join('/'))
}

/** For a/b/c: a/b/c, b/c and c. */
function listEnds(path: string): string[] {
  const ends = [path]
  for (let at = path.indexOf('/'); at >= 0; at = path.indexOf('/', at + 1)) ends.push(path.slice(at + 1))
  return ends
}
