// Writes temporary folders of tiny images.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'

import { onTestFinished } from 'vitest'

import { DatasetConfiguration } from '../../configuration.ts'
import { encodePng } from '../../media/encode.ts'

export const SIDE = 4

export type Contents = Readonly<Record<string, string | Uint8Array>>

/** A gray PNG in which every pixel has this value. */
export function aPng(value: number, side = SIDE): Buffer {
  return encodePng({ height: side, width: side, channels: 1, data: new Uint8Array(side * side).fill(value) })
}

/** Gives each name an image of its own, whose pixels are its position in the list plus `first`. */
export function toImages(names: readonly string[], first = 0): Contents {
  return Object.fromEntries(names.map((name, index) => [name, aPng(first + index)]))
}

export function writeFiles(dir: string, contents: Contents): void {
  for (const [name, content] of Object.entries(contents)) {
    mkdirSync(dirname(join(dir, name)), { recursive: true })
    writeFileSync(join(dir, name), content)
  }
}

/** The directory is removed after the test. */
export function createFolder(contents: Contents = {}): string {
  const dir = mkdtempSync(join(tmpdir(), 'folder-'))
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }))
  writeFiles(dir, contents)
  return dir
}

export function configure(dir: string, changes: Partial<DatasetConfiguration> = {}): DatasetConfiguration {
  const { files = '**/*' } = changes
  return DatasetConfiguration.parse({
    path: `${dir}/${files}`,
    files,
    labels: { type: 'Folder' },
    image: {},
    labelColumns: [],
    labelClasses: ['red', 'green'],
    ...changes,
  })
}
