// Reads from the ELF headers what a directory's binaries need from the system. Works for any architecture.
import path from 'node:path'
import { run } from '../../common/run.ts'
import { scanBinaries } from '../elf-architecture.ts'

const GLIBC_LIBRARY = /^(ld-linux-[\w-]+|lib(c|m|dl|rt|pthread|resolv))\.so\.\d$/

export interface Requirements {
  /** The lowest glibc release that has all symbols. */
  readonly glibc: string
  readonly libraries: readonly string[]
}

/** Throws if a binary needs a library that is neither in `dir` nor part of glibc. */
export async function measureRequirements(dir: string): Promise<Requirements> {
  const binaries = [...(await scanBinaries(dir)).keys()]
  const shipped = new Set(binaries.map((file) => path.basename(file)))
  const libraries = new Set<string>()
  const versions: string[] = []
  for (const file of binaries) {
    const text = await run('readelf', ['--dynamic', '--version-info', '--wide', path.join(dir, file)])
    for (const [, name = ''] of text.matchAll(/\(NEEDED\)\s+Shared library: \[([^\]]+)\]/g)) {
      if (shipped.has(name)) continue
      if (!GLIBC_LIBRARY.test(name)) throw new Error(`${file} needs ${name}; add it to the archive`)
      libraries.add(name)
    }
    for (const [, version = ''] of text.matchAll(/Name: GLIBC_([\d.]+)/g)) versions.push(version)
  }
  const glibc = versions.sort((a, b) => a.localeCompare(b, 'en', { numeric: true })).at(-1) ?? ''
  return { glibc, libraries: [...libraries].sort() }
}
