import { expect, it } from 'vitest'

import { listFolder } from '../list-folder.ts'
import { configure, createFolder, toImages } from '../testing/folder.ts'

const TABLE = { labels: { type: 'Table', file: 'labels.csv' } } as const

it("ignores a spreadsheet's blank rows, but counts a label without a file", async () => {
  const dir = createFolder({ ...toImages(['a.png']), 'labels.csv': 'file;label\na.png;red\n;red\n;\n;\n' })
  const { skipped, notes } = await listFolder(configure(dir, TABLE))
  expect(skipped).toEqual({ unknownFile: 1 })
  expect(notes).toEqual(['rows of the label table whose file is not in the data set: 1'])
})

it('says where a missing label table is expected', async () => {
  const dir = createFolder(toImages(['a.png']))
  await expect(listFolder(configure(dir, TABLE))).rejects.toThrow('relative to hostPath, and case matters')
})

it.each([
  [{ directory: 'masks' }, ['images/a.jpg', 'masks/a.png', 'images/b.jpg', 'masks/b.jpg']],
  [{ suffix: '_mask' }, ['a.jpg', 'a_mask.png', 'b.jpg', 'b_mask.jpg']],
])('notes masks in another format with %j', async (settings, names) => {
  const { notes } = await listFolder(
    configure(createFolder(toImages(names)), { labels: { type: 'Masks', ...settings } }),
  )
  expect(notes).toEqual([expect.stringMatching(/^masks that are not named \.png: 1.*convert them to PNG/)])
})
