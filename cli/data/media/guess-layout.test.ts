import { expect, it } from 'vitest'
import { createFolder } from '#datasets/folders/testing/folder.ts'
import { guessLayout } from './guess-layout.ts'

it.each([
  [['red/a.jpg', 'red/holiday/b.jpg', 'green/c.jpg'], { type: 'Folder' }],
  [['north/red/a.jpg', 'south/green/b.jpg', 'green/c.jpg'], { type: 'Folder', level: -1 }],
])('finds the class directories of %j', async (media, labels) => {
  expect(await guessLayout('', { media, tables: [] })).toEqual({ labels, classes: ['green', 'red'] })
})

it.each([
  ['Datei;Klasse;Note\na.jpg;rot;1,5\nb.jpg;rot;2,5\n;;\n', 'Klasse', ['Note']],
  ['Datei;Note;Klasse;Text\na.jpg;1,5;rot;x\nb.jpg;2,5;rot;y\n', 'Klasse', ['Note', 'Text']],
  ['photo,width,speed\na.jpg,1,3\nb.jpg,1,4\n', 'speed', ['width']],
  ['photo,label,site\na.jpg,1,x\nb.jpg,2,x\n', 'label', undefined],
])('finds the label column of %j', async (table, label, alternatives) => {
  const names = { media: ['a.jpg', 'b.jpg'], tables: ['t.csv'] }
  const layout = await guessLayout(createFolder({ 't.csv': table }), names)
  expect([layout.labelColumns, layout.otherColumns]).toEqual([[label], alternatives])
})
