// Ships the decoders of images and audio. They stay outside the bundles, so that users can replace libvips, mpg123 and
// codec-parser, as their LGPL requires.
import { globSync } from 'node:fs'
import path from 'node:path'
import { copyPackages, locatePackage } from './npm-modules.ts'
import { toNodeArchitecture, type Architecture } from './platform.ts'

/** The WebAssembly build runs on every processor and decodes to the same bytes, at about half the speed. */
type SharpBuild = Architecture | 'wasm'

export const DECODERS = ['sharp', 'mpg123-decoder', '@wasm-audio-decoders/flac']

/** Copies the decoders into `root`/node_modules. */
export async function copyDecoders(root: string, build: SharpBuild): Promise<void> {
  await copyPackages([...DECODERS, ...listBinaryPackages(build)], root)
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
