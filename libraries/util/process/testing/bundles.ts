// Maps entry files to prebuilt bundles, because loading a thousand source files takes longer than most tests.
import { existsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

/** Environment variable with the directory of this run's bundles, if any. */
export const BUNDLES = 'TRIBUTARY_TEST_BUNDLES'

/** This file is among the bundles once the run has built the container images too. */
export const IMAGES_BUILT = 'images-built'

/** Enables Node's compile cache for test processes. Without it, most tests would spend their time compiling. */
export const COMPILE_CACHE_ENV = { NODE_COMPILE_CACHE: join(tmpdir(), 'tributary-compile-cache') }

const ROOT = fileURLToPath(new URL('../../../..', import.meta.url))

/** The bundle's file name. All bundles share one directory, from which they load the add-on. */
export function bundleName(source: string): string {
  return source.replaceAll('/', '-').replace(/\.ts$/, '.mjs')
}

/** This query parameter marks a preload module that patches source files. Such a module cannot patch a bundle. */
export const CHANGES_SOURCES = 'mutant'

/** Returns the entry's bundle. Returns the source file if no bundle exists or a preload patches the sources. */
export function resolveEntry(source: URL, preloads: readonly URL[] = []): URL {
  const dir = process.env[BUNDLES]
  if (dir === undefined || preloads.some(({ searchParams }) => searchParams.has(CHANGES_SOURCES)))
    return source
  const bundle = join(dir, bundleName(relative(ROOT, fileURLToPath(source))))
  return existsSync(bundle) ? pathToFileURL(bundle) : source
}
