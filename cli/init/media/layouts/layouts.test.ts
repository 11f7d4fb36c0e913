import { expect, it } from 'vitest'
import { createFolder } from '#data-readers/folders/testing/folder.ts'
import { profileColumns } from '../../columns/profile.ts'
import { recognizeLayout } from './index.ts'
import { guessLabel } from './label-table.ts'

it.each([
  [['red/a.jpg', 'red/holiday/b.jpg', 'green/c.jpg'], { type: 'Folder' }],
  [['north/red/a.jpg', 'south/green/b.jpg', 'green/c.jpg'], { type: 'Folder', level: -1 }],
])('finds the class directories of %j', async (media, labels) => {
  expect(await recognizeLayout({ dir: '', media, others: [] })).toMatchObject({
    labels,
    parents: expect.arrayContaining(['green', 'red']) as string[],
  })
})

it.each([
  ['Datei;Klasse;Note\na.jpg;rot;1,5\nb.jpg;rot;2,5\n;;\n', 'Klasse', false],
  ['Datei;Note;Klasse;Text\na.jpg;1,5;rot;x\nb.jpg;2,5;rot;y\n', 'Klasse', false],
  ['photo,width,speed\na.jpg,1,3\nb.jpg,1,4\n', 'speed', false],
  ['photo,label,site\na.jpg,1,x\nb.jpg,2,x\n', 'label', true],
])('finds the label column of %j', async (table, name, isNamed) => {
  const names = { media: ['a.jpg', 'b.jpg'], others: ['t.csv'] }
  const layout = await recognizeLayout({ dir: createFolder({ 't.csv': table }), ...names })
  expect(guessLabel(profileColumns([layout.table!]).slice(1))).toMatchObject({ label: { name }, isNamed })
})

it.each([
  ['id,image,label|1,p/3.png,a|2,p/2.png,a|3,p/1.png,b', 'image', ['id']],
  ['id,Bild,label|1,3.png,a|2,2.png,a|3,missing.png,b', 'Bild', ['id']],
  ['ID,photo,label|1,3,a|2,2,a|3,1,b', 'photo', ['ID']],
  [',id,label|1,3,a|2,2,a|4,1,b', 'id', []],
  ['patient,Image ID,label|1,3,a|2,2,a|3,1,b', 'Image ID', ['patient']],
  ['label,id|1,3|2,2|3,1', 'id', []],
  ['copy_of,id,label|1.png,3,a|,2,a|,1,b', 'id', []],
  ['id,label|1,a|2,a|3,b', 'id', []],
])('finds the file column of %j', async (table, fileColumn, alternatives) => {
  const names = { media: ['p/1.png', 'p/2.png', 'p/3.png'], others: ['t.csv'] }
  const layout = await recognizeLayout({
    dir: createFolder({ 't.csv': table.replaceAll('|', '\n') }),
    ...names,
  })
  expect([layout.labels.fileColumn, layout.notes]).toEqual([
    fileColumn,
    alternatives.map((name): unknown => expect.stringContaining(`"${name}"`)),
  ])
})
