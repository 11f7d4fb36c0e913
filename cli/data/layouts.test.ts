// Inspects small copies of well-known layouts without manifests. Images stand in for recordings.
import { expect, it } from 'vitest'
import { aColorMask, aShard, aTask } from '#data-readers/folders/testing/exports.ts'
import { aPng, type Contents, createFolder, toImages } from '#data-readers/folders/testing/folder.ts'
import { inspectFiles } from './media/inspect-files.ts'
import { planWithoutManifests } from './without-manifests.ts'

const images = (names: string): Contents => toImages(names.split(' ').map((name) => `${name}.png`))
const EXPORT = 'project-1-at-2026-03-01-08-00-0a1b2c3d'
const MASK = aColorMask([0, 0, 0], [48, 112, 32])
const SHARD = aShard([aPng(1), aPng(2)], [0, 1], ['dog', 'cat'])

async function inspect(contents: Contents) {
  const { targets, notes } = (await planWithoutManifests(createFolder(contents), undefined))!
  const { samples, classes, error } = (await inspectFiles(targets[0]!, 0)).inspection
  return { samples, error, notes, classes: classes?.map(({ name }) => name).join() }
}

it.each<[string, string, Contents, string?]>([
  ['ImageFolder', 'class folders', images('cat/1 dog/1')],
  [
    'folders beside other tables',
    'class folders',
    { ...images('cat/1 dog/2'), 'runs/history.csv': 'epoch,loss\n1,3\n2,4\n' },
  ],
  ['a class called mask', 'class folders', images('face/1 mask/2'), 'face,mask'],
  ['Speech Commands', 'class folders', images('cat/1 dog/1 _background_noise_/1')],
  [
    'Roboflow',
    'class folders, with the splits train, test, valid',
    images('train/cat/1 train/dog/1 valid/cat/2 test/dog/3'),
  ],
  [
    'UrbanSound8K',
    'label table',
    {
      ...images('audio/fold1/7-3 audio/fold2/8-1'),
      'metadata/U.csv': 'slice_file_name,fold,classID,class\n7-3.png,1,3,dog\n8-1.png,2,1,cat\n',
    },
  ],
  [
    'ESC-50',
    'label table',
    {
      ...images('audio/a audio/b'),
      'meta/esc50.csv': 'filename,fold,target,category\na.png,1,0,dog\nb.png,1,5,cat\n',
    },
  ],
  [
    'Kaggle',
    'label table',
    {
      ...images('train/a train/b test/a'),
      'sample_submission.csv': 'id,label\na,cat\n',
      'train.csv': 'id,label\na,cat\nb,dog\n',
    },
  ],
  [
    'imagefolder',
    'Hugging Face metadata, with the splits train',
    { ...images('train/a train/b'), 'train/metadata.csv': 'file_name,label\na.png,cat\nb.png,dog\n' },
  ],
  [
    'a Hugging Face repository',
    'Hugging Face Parquet',
    { 'data/train-0.parquet': SHARD, 'data/test-0.parquet': SHARD },
    'dog,cat',
  ],
  [
    'a JSON export',
    'Label Studio',
    {
      ...images('a b'),
      [`${EXPORT}.json`]: JSON.stringify([
        aTask('/data/upload/1/0a1b2c3d-a.png', 'cat'),
        aTask('s3://x/b.png', 'dog'),
      ]),
    },
  ],
  [
    'a CSV export',
    'Label Studio',
    {
      ...images('f/a f/b'),
      'export.csv':
        'id,image,kind,annotation_id\n1,/data/local-files/?d=f%2Fa.png,cat,1\n2,/data/local-files/?d=f%2Fb.png,dog,2\n',
    },
  ],
  [
    'Segmentation mask 1.1',
    'CVAT masks',
    {
      ...images('JPEGImages/a JPEGImages/b SegmentationObject/a'),
      'SegmentationClass/a.png': MASK,
      'SegmentationClass/b.png': MASK,
      'labelmap.txt': '# label:color_rgb:parts:actions\nCat:48,112,32::\nbackground:0,0,0::\n',
    },
    'background,Cat',
  ],
  [
    'VOC 2012',
    'Pascal VOC masks',
    images(
      'VOC2012/SegmentationClass/a VOC2012/SegmentationClass/b VOC2012/JPEGImages/a VOC2012/JPEGImages/b VOC2012/JPEGImages/c',
    ),
    '0,1',
  ],
  [
    'Oxford-IIIT Pet',
    'masks',
    images('annotations/trimaps/a annotations/trimaps/b images/a images/b'),
    '0,1',
  ],
])('reads %s as %s', async (_, layout, contents, classes = 'cat,dog') => {
  const found = await inspect(contents)
  expect(found).toMatchObject({ samples: 2, error: null, classes })
  expect(found.notes).toContain(`layout: ${layout}`)
})

it.each<[string, Contents]>([
  [
    '(YOLO), which',
    { ...images('images/train/a images/val/b'), 'labels/train/a.txt': '0 0.5 0.5 0.1 0.1\n' },
  ],
  [
    '(YOLO), which',
    { ...images('train/images/a valid/images/b'), 'train/labels/a.txt': '0 0.5 0.5 0.1 0.1\n' },
  ],
  [
    '(COCO), which',
    {
      ...images('train2017/a val2017/b'),
      'annotations/i.json': '{"images":[{"file_name":"a.png"}],"annotations":[{"bbox":[1,1,2,2]}]}',
    },
  ],
  [
    '(Pascal VOC), which',
    { ...images('JPEGImages/a'), 'Annotations/a.xml': '<annotation><bndbox></bndbox></annotation>' },
  ],
  [
    '(Label Studio), which',
    {
      ...images('a'),
      [`${EXPORT}.json`]: '[{"image":"/data/upload/1/a.png","label":[{"x":1,"rectanglelabels":["cat"]}]}]',
    },
  ],
  ['as ImageNet 1.0', { ...images('images/a'), 'annotations.xml': '<image><tag label="cat"/></image>' }],
  ['such as a labels.csv', images('fold1/a fold2/b')],
  ['with --task anomalies', images('train/good/a test/good/b test/crack/c ground_truth/crack/c_mask')],
])('says what to do: %s', async (advice, contents) => {
  expect((await inspect(contents)).notes.join()).toContain(advice)
})

it.each([
  ['a.h5', 'HDF5'],
  ['x/a.ogg', 'Ogg'],
  ['a.zip', 'ZIP'],
])('names the format of %s', async (name, format) => {
  await expect(inspect({ [name]: 'x' })).rejects.toThrow(format)
})

it.each([
  ['labelmap.txt', 'background\nplant\n', 'masks/a masks/b images/a images/b'],
  ['labelmap.txt', 'background:0,0,0::\n', 'masks/a masks/b images/a images/b'],
  ['labelmap.txt', 'background:0,0,0::\nplant:0,9,0::\n', 'images/a images/b masks/a masks/b'],
  [`${EXPORT}.json`, '[]', 'cat/a dog/b'],
  ['notes.json', '{\n"annotation_id": 1\n}\n', 'cat/a dog/b'],
  ['notes.json', '{\n"annotation_id": 1\n}\n', 'a b'],
])('reads the files beside an unusable %s, and names it', async (name, text, files) => {
  const { notes, ...found } = await inspect({ ...images(files), [name]: text })
  expect(found).toMatchObject({ samples: 2, error: null })
  expect(notes.join()).toContain(name)
})

it.each([
  [`${EXPORT}.json`, '[{"image":"other.png","choice":"bird"}]'],
  [`${EXPORT}.json`, '[{"image":"cat/a.png"}]'],
  [`${EXPORT}.json`, '[{"image":"cat/a.png","label":[{"x":1}]}]'],
  ['boxes.csv', 'file,xmin\na.png,1\na.png,2\n'],
  ['cat/notes.xlsx', 'x'],
])('keeps the class folders beside %s with %j', async (name, text) => {
  expect(await inspect({ ...images('cat/a dog/b'), [name]: text })).toMatchObject({
    samples: 2,
    classes: 'cat,dog',
  })
})

const CREDITS = '[{"file":"a.png","url":"x"},{"file":"b.png","url":"y"}]'

it.each<[Contents, string | undefined]>([
  [{ 'credits.json': CREDITS }, undefined],
  [{ 'a.json': CREDITS.replaceAll(/"[xy]"/g, '1'), 'z.csv': 'file,label\na,cat\nb,dog\n' }, 'cat,dog'],
  [{ 'z.csv': 'annotation_id,file,label\n1,a,cat\n2,b,dog\n' }, 'cat,dog'],
  [{ 'z.csv': 'file,xmin,species\na,1,cat\nb,1,dog\nc,1,cat\nd,1,dog\n' }, 'cat,dog'],
])('takes from %j the classes %s', async (tables, classes) => {
  expect(await inspect({ ...images('a b c d'), ...tables })).toMatchObject({ error: null, classes })
})

it('uses an incomplete color map if the masks cannot be read without it', async () => {
  const masks = { 'masks/a.png': MASK, 'masks/b.png': aColorMask([1, 2, 3]) }
  const found = await inspect({
    ...images('images/a images/b'),
    ...masks,
    'labelmap.txt': 'soil:0,0,0::\nplant:48,112,32::\n',
  })
  expect(found).toMatchObject({ samples: 1, classes: 'soil,plant' })
})
