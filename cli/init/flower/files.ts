// The files of a Flower campaign's folder other than its manifests: the code, links to the data, and the image.
import { globSync, readFileSync, realpathSync } from 'node:fs'
import { extname, join, resolve } from 'node:path'
import { sumBy } from '#util/sum.ts'
import { formatList } from '#util/text/shorten.ts'
import { getExampleDir } from '../../../examples/prepared.ts'
import type { Source } from '../sources.ts'
import type { Entry } from '../write-folder.ts'
import type { AppFiles } from './app-files.ts'

export const APP_DIR = 'app'
export const RECORDING_FILE = 'flower-server.json'
export const WEIGHTS_FILE = 'model.safetensors'
const PACKAGE = 'tributary_fl'
/** The app goes into an image. Anything larger has data or results in its directory. */
const MAX_APP_MIB = 256

/** Reads the app's files, and adds the tributary_fl package so that nodes run the version that the dry run tested. */
export function readCode(app: string, files: AppFiles['copied']): Entry[] {
  if (sumBy(files, ({ size }) => size) > MAX_APP_MIB * 2 ** 20) {
    const largest = files.toSorted((a, b) => b.size - a.size).map(({ path }) => path)
    throw new Error(
      `--flower ${app} has more than ${MAX_APP_MIB} MiB, the most in ${formatList(largest, 3)}; list data and results in .gitignore`,
    )
  }
  // Beside the tests' bundles, the directory of the examples is a link.
  const source = join(realpathSync(getExampleDir('.')), '../python/src')
  return [
    ...files.map(({ path }) => ({ path: join(APP_DIR, path), content: readFileSync(join(app, path)) })),
    ...globSync(`${PACKAGE}/**/*.py`, { cwd: source }).map((path) => ({
      path,
      content: readFileSync(join(source, path)),
    })),
  ]
}

export interface LinkedData {
  readonly location: { readonly hostPath: string; readonly files?: string }
  readonly entries: readonly Entry[]
}

/** Links each source to its directory in the folder. Without sources, the data set is a directory. */
export function linkData(name: string, sources: ReadonlyMap<string, Source>): LinkedData {
  const [first, ...others] = sources.values()
  const odd = others.find(({ isDirectory }) => isDirectory !== first?.isDirectory)
  if (odd)
    throw new Error(`--data has ${first?.path} and ${odd.path}; give all nodes a file, or all a directory`)
  const file = first?.isDirectory === false ? `samples${extname(first.path)}` : ''
  return {
    location: { hostPath: join('/srv/tributary', name, file), ...(file === '' && { files: '**/*' }) },
    entries: [...sources].map(([dir, { path }]) => ({ path: join(dir, file), target: resolve(path) })),
  }
}

export function describeImage(python: string, requirements: readonly string[], command: string[]): Entry[] {
  const containerfile = [
    `FROM docker.io/library/python:${python}-slim`,
    'WORKDIR /trainer',
    'COPY requirements.txt ./',
    'RUN pip install --no-cache-dir -r requirements.txt',
    `COPY ${PACKAGE} ${PACKAGE}`,
    `COPY ${APP_DIR} ${APP_DIR}`,
    `COPY ${RECORDING_FILE} ./`,
    '# The pod runs as this user.',
    'USER 65532',
    `CMD ${JSON.stringify(command)}`,
  ]
  const ignored = ['*', ...['requirements.txt', PACKAGE, APP_DIR, RECORDING_FILE].map((path) => `!${path}`)]
  const files = { Containerfile: containerfile, 'requirements.txt': requirements, '.dockerignore': ignored }
  return Object.entries(files).map(([path, lines]) => ({ path, content: `${lines.join('\n')}\n` }))
}
