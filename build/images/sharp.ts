// Ships sharp, the image decoder. It stays outside the bundles, so that users can replace libvips, as its LGPL requires.
import { globSync } from 'node:fs'
import path from 'node:path'
import { copyPackages, locatePackage } from './npm-modules.ts'
import { toNodeArchitecture, type Architecture } from './platform.ts'

/** The WebAssembly build runs on every processor and decodes to the same bytes, at about half the speed. */
type SharpBuild = Architecture | 'wasm'

/** Copies sharp into `root`/node_modules. */
export async function copySharp(root: string, build: SharpBuild): Promise<void> {
  await copyPackages(['sharp', ...listBinaryPackages(build)], root)
}

/** Returns the paths of the add-on and of libvips. */
export async function listSharpLibraries(architecture: Architecture): Promise<string[]> {
  const dirs = await Promise.all(listBinaryPackages(architecture).map(locatePackage))
  return dirs.flatMap((cwd) => globSync('lib/*.{node,so.*}', { cwd }).map((file) => path.join(cwd, file)))
}

function listBinaryPackages(build: SharpBuild): string[] {
  if (build === 'wasm') return ['@img/sharp-wasm32']
  const platform = `linux-${toNodeArchitecture(build)}`
  return [`@img/sharp-${platform}`, `@img/sharp-libvips-${platform}`]
}
