import { describe, expect, it } from 'vitest'

import type { EncodedFiles } from './encoded-files.ts'
import { FileSet } from './file-set.ts'
import { listFolder } from './list-folder.ts'
import { configure, createFolder, toImages } from './testing/folder.ts'

const REMEDY = /let user \d+ read the files and enter their directories/

describe('a data set that the user may not read', () => {
  it('names the user if its directory is denied', async () => {
    // Tests may run as root, which is never denied a file, so a callback of the walk raises the error.
    const onSkip = () => {
      throw Object.assign(new Error('denied'), { code: 'EACCES' })
    }
    const configuration = configure(createFolder(toImages(['red/1.png', '.hidden.png'])))
    await expect(listFolder(configuration, { onSkip })).rejects.toThrow(REMEDY)
  })

  it.each<{ name: string; changes: Partial<EncodedFiles>; want: boolean }>([
    { name: 'files', changes: { skipped: { unreadableFile: 1 } }, want: true },
    { name: 'broken files', changes: { skipped: { brokenFile: 1 } }, want: false },
    {
      name: 'frames',
      changes: { skipped: { unreadableFile: 1 }, times: Float64Array.of(1, 2) },
      want: false,
    },
  ])('names the user in a note about skipped $name: $want', async ({ changes, want }) => {
    const configuration = configure(createFolder(toImages(['red/1.png', 'green/2.png'])))
    const set = new FileSet({ ...(await listFolder(configuration)), ...changes }, configuration, {})
    expect(REMEDY.test(set.getReport().notes.join('\n'))).toBe(want)
  })
})
