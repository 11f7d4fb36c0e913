// Collects the licenses of everything in the archive.
import { globSync } from 'node:fs'
import { readFile, readlink, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { checkoutFolder } from '../../common/paths.ts'
import { unpackBasePackages } from '../../images/base-layer.ts'
import { unpackPackages } from '../../images/debian.ts'
import { copyInto } from '../../images/npm-modules.ts'
import { toImageArchitecture } from '../../images/platform.ts'

interface LockEntry {
  readonly version: string
  readonly license?: string
  readonly dev?: boolean
  readonly optional?: boolean
}

/** The texts are the same for every architecture, so they come from this machine's packages. */
export async function writeLicenses(dir: string): Promise<void> {
  const architecture = toImageArchitecture(process.arch)
  const { files: base } = await unpackBasePackages(architecture)
  // Debian keeps the notice of all GCC libraries in one package, such as gcc-12-base.
  const gccPackage = await readlink(path.join(base, 'usr/share/doc/libstdc++6'))
  const { files: gcc } = await unpackPackages([gccPackage], architecture)
  const texts = {
    'tributary.txt': path.join(checkoutFolder, 'LICENSE'),
    'node.txt': path.join(
      checkoutFolder,
      `node_modules/node/node_modules/node-linux-${process.arch}/LICENSE`,
    ),
    'gcc-runtime.txt': path.join(gcc, 'usr/share/doc', gccPackage, 'copyright'),
    'GPL-3.txt': '/usr/share/common-licenses/GPL-3',
    'LGPL-3.txt': '/usr/share/common-licenses/LGPL-3',
  }
  for (const [name, file] of Object.entries(texts)) await copyInto(file, path.join(dir, name))
  await writeFile(path.join(dir, 'npm-packages.txt'), await describeNpmPackages())
}

/** The bundle has no comments, so the notices of its packages are only here. Optional packages are not bundled. */
async function describeNpmPackages(): Promise<string> {
  const lock = await readFile(path.join(checkoutFolder, 'package-lock.json'), 'utf8')
  const { packages } = JSON.parse(lock) as { packages: Record<string, LockEntry> }
  const sections: string[] = []
  for (const [location, { version, license = 'see below', dev, optional }] of Object.entries(packages)) {
    if (location === '' || dev || optional) continue
    sections.push(`===== ${location.split('node_modules/').at(-1) ?? ''} ${version}: ${license}\n`)
    const cwd = path.join(checkoutFolder, location)
    for (const file of globSync('{LICEN[CS]E,[Ll]icen[cs]e,NOTICE,COPYING}{,.md,.txt,-*}', { cwd }).sort())
      sections.push(await readFile(path.join(cwd, file), 'utf8'))
  }
  return sections.join('\n')
}
