// Finds the shared libraries that binaries need. Reads ELF headers, which works for any architecture.
import { readdir } from 'node:fs/promises'
import path from 'node:path'
import { run } from '../common/run.ts'
import { copyInto } from './npm-modules.ts'

export interface LibrarySearch {
  readonly programs: readonly string[]
  /** Libraries loaded at run time with dlopen. */
  readonly opened?: readonly string[]
  /** Libraries that ship with the programs. */
  readonly provided: readonly string[]
  /** Root of the unpacked packages. */
  readonly packages: string
}

/** Copies all direct and transitive dependencies to the dynamic loader's search paths under `root`. */
export async function copyLibraries(search: LibrarySearch, root: string): Promise<void> {
  const available = await indexSharedObjects(search.packages)
  const done = new Set(search.provided)
  const pending = [...search.programs]
  for (let file = pending.pop(); file !== undefined; file = pending.pop()) {
    for (const name of [...(await readNeededLibraries(file)), ...(search.opened ?? [])]) {
      if (done.has(name)) continue
      done.add(name)
      const paths = available.get(name)
      if (paths === undefined)
        throw new Error(`${path.basename(file)} needs ${name}, which is in none of the packages`)
      for (const source of paths) {
        pending.push(source)
        await copyInto(source, path.join(root, path.relative(search.packages, source)))
      }
    }
  }
}

async function readNeededLibraries(file: string): Promise<string[]> {
  const dynamic = await run('readelf', ['--dynamic', '--wide', file])
  return [...dynamic.matchAll(/\(NEEDED\)\s+Shared library: \[([^\]]+)\]/g)].map((match) => match[1] ?? '')
}

/** Maps each shared object's file name to a list of paths, because the dynamic loader can have two paths. */
async function indexSharedObjects(root: string): Promise<Map<string, string[]>> {
  const entries = await readdir(root, { recursive: true, withFileTypes: true })
  const files = entries
    .filter((entry) => !entry.isDirectory() && /\.so(\.|$)/.test(entry.name))
    .map((entry) => path.join(entry.parentPath, entry.name))
  return Map.groupBy(files, (file) => path.basename(file))
}
