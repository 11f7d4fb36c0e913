import { existsSync } from 'node:fs'
import { join } from 'node:path'

import { expect, it } from 'vitest'

import { type Contents, createFolder, toImages } from '#data-readers/folders/testing/folder.ts'

import { createDataReader } from './data-reader.ts'

const RECORD = 'cache/samples/00/00'
const IMAGES = toImages(['red/a.png'])

it.each<[string, Contents, object, boolean]>([
  ['keeps decoded copies across a restart', IMAGES, {}, true],
  ['keeps them while the labels are unreadable', IMAGES, { labels: { type: 'Table', file: 'a.csv' } }, true],
  ['deletes them once cacheSize is 0', IMAGES, { cacheBytes: 0 }, false],
  ['deletes them once all files are gone', {}, {}, false],
])('%s', async (_, contents, changes, isKept) => {
  const dataFolder = createFolder(contents)
  const workFolder = createFolder({ [RECORD]: 'pixels' })
  const dataset = JSON.stringify({
    path: `${dataFolder}/**/*`,
    files: '**/*',
    labels: { type: 'Folder' },
    image: {},
    labelColumns: [],
    labelClasses: ['red', 'green'],
    ...changes,
  })
  const read = createDataReader(
    { dataset, dataFolder, samplesFile: join(workFolder, 'samples.json') },
    () => {},
  )
  await Promise.allSettled([read(undefined)])
  expect(existsSync(join(workFolder, RECORD))).toBe(isKept)
})
