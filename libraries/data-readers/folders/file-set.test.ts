import { readFileSync, readdirSync, renameSync, rmSync, truncateSync } from 'node:fs'
import { join } from 'node:path'

import { describe, expect, it } from 'vitest'

import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { RecordCache, getStoredBytes } from '#util/cache/record-cache.ts'
import { BINARY_LABEL } from '#training/manifest.ts'
import type { SampleSource } from '#training/runtime/sample-source.ts'

import type { DatasetConfiguration } from '../configuration.ts'
import { encodePng, encodeWav } from '../media/encode.ts'
import { applySplit } from '../sample-set.ts'
import { aManifest } from '../testing/models.ts'
import { FileSet } from './file-set.ts'
import { FileStore } from './file-store.ts'
import { listFolder } from './list-folder.ts'
import { countMaskClasses } from './mask-classes.ts'
import { type Contents, SIDE, aPng, configure, createFolder, toImages, writeFiles } from './testing/folder.ts'

const PIXELS = SIDE * SIDE
const INPUT = [1, SIDE, SIDE]
const CLASSIFIER = aManifest({ input: INPUT, label: [], classes: 2 })
const SPLIT = { fraction: 0.25, kind: HoldoutSplit.TAIL, seed: 1 }

/** The pixels of file `i` are `i`, and its class is `i % 2`. */
const NAMES = Array.from({ length: 16 }, (_, index) => `${index % 2 ? 'green' : 'red'}/${index}.png`)

/** Each `load` acts as a restarted pod. */
class Node {
  readonly dir: string
  readonly stateDir = createFolder()
  readonly cacheDir = join(this.stateDir, 'cache')
  readonly changes: Partial<DatasetConfiguration>
  manifest = CLASSIFIER
  split = SPLIT
  reads = 0
  decodes = 0

  constructor(contents: Contents = toImages(NAMES), changes: Partial<DatasetConfiguration> = {}) {
    this.dir = createFolder(contents)
    this.changes = changes
  }

  async open(onProgress?: (done: number) => void): Promise<FileSet> {
    const configuration = configure(this.dir, this.changes)
    const maximumBytes = configuration.cacheBytes ?? 2 ** 20
    const cache = new RecordCache(this.cacheDir, { maximumBytes, reserveBytes: 0 })
    const files = await listFolder(configuration)
    this.reads = this.decodes = 0
    const read = (index: number) => {
      this.reads += 1
      return files.read(index)
    }
    const store = new FileStore({ stateDir: this.stateDir, cache })
    return new FileSet({ ...files, read }, configuration, {
      store,
      onProgress,
      onDecode: () => (this.decodes += 1),
    })
  }

  async load(round = 1) {
    const set = await this.open()
    await set.prepare({ manifest: this.manifest, round })
    const division = await set.divide(this.manifest, this.split)
    return { set, source: division.source, ...applySplit(division.source, division) }
  }

  countRecords(): number {
    return readdirSync(this.cacheDir, { recursive: true, withFileTypes: true }).filter((entry) =>
      entry.isFile(),
    ).length
  }
}

/** Returns the first pixel of each sample, and all labels. */
async function readAll(source: SampleSource, labels = 1, draw?: number) {
  const { count } = source
  const into = { x: new Float32Array(count * PIXELS), y: new Int32Array(count * labels) }
  const indices = Uint32Array.from({ length: count }, (_, index) => index)
  await source.fill(indices, into, draw === undefined ? undefined : indices.map(() => draw))
  return {
    ids: Array.from(indices, (index) => into.x[index * PIXELS] ?? NaN),
    labels: [...into.y],
    x: [...into.x],
  }
}

const readIds = async (source: SampleSource) => (await readAll(source)).ids

describe('a set of files', () => {
  it('gives each file its pixels and class, and reads and decodes it once', async () => {
    const node = new Node()
    const { source, training, heldOut } = await node.load()
    const { ids, labels } = await readAll(source)
    expect(labels).toEqual(ids.map((id) => id % 2))
    expect(new Set([...(await readIds(training)), ...(await readIds(heldOut))]).size).toBe(16)
    expect([node.reads, node.decodes]).toEqual([16, 16])
  })

  it('skips and counts broken files, and reads nothing again after a restart', async () => {
    const bad = {
      'red/half.png': aPng(1).subarray(0, 45),
      'red/page.jpg': '<html>',
      'red/notes': 'text',
      'red/a.gif': 'GIF89a',
    }
    const node = new Node({ ...toImages(NAMES), ...bad })
    const report = (await node.load()).set.getReport()
    expect(report).toMatchObject({
      rows: 20,
      samples: 16,
      skipped: { brokenFile: 2, strayFile: 1, unsupportedFile: 1 },
    })
    expect(report.notes).toEqual([expect.stringContaining('GIF is not supported')])
    const { set, source } = await node.load()
    await readAll(source)
    expect([set.getReport(), node.reads]).toEqual([report, 0])
  })

  it('keeps a restarted round to its files, and takes added ones in the next', async () => {
    const node = new Node(toImages(NAMES), { reread: 'EachRound' })
    await node.load(1)
    writeFiles(node.dir, { 'red/new.png': aPng(100) })
    rmSync(join(node.dir, 'red/0.png'))
    expect((await node.load(1)).source.count).toBe(15)
    expect((await node.load(1)).source.count).toBe(15)
    expect(await readIds((await node.load(2)).source)).toContain(100)
    expect(node.reads).toBe(1)
  })

  it('takes added files in the same round if the first read failed', async () => {
    const node = new Node(toImages(['red/a.png']))
    await expect(node.load()).rejects.toThrow('leaves none to train on')
    writeFiles(node.dir, toImages(NAMES, 1))
    expect((await node.load()).source.count).toBe(17)
  })

  it('decodes changed files but not renamed ones, and purges old records', async () => {
    const node = new Node()
    await node.load(1)
    writeFiles(node.dir, { 'red/0.png': aPng(100, 8) })
    renameSync(join(node.dir, 'red/2.png'), join(node.dir, 'red/moved.png'))
    rmSync(join(node.dir, 'red/4.png'))
    const ids = await readIds((await node.load(2)).source)
    expect(ids.filter((id) => id % 2 === 0).sort()).toEqual([10, 100, 12, 14, 2, 6, 8])
    expect([node.reads, node.decodes, node.countRecords()]).toEqual([2, 1, 15])
  })

  it('does not hold out trained files after they are renamed', async () => {
    const node = new Node()
    const trained = await readIds((await node.load(1)).training)
    for (const name of NAMES) renameSync(join(node.dir, name), join(node.dir, `${name}.png`))
    expect(await readIds((await node.load(2)).training)).toEqual(expect.arrayContaining(trained))
  })

  it('keeps identical copies on one side, and notes them', async () => {
    const node = new Node({ ...toImages(NAMES), ...toImages(NAMES.map((name) => `red/${name}`)) })
    const { set, training, heldOut } = await node.load()
    const trained = await readIds(training)
    expect((await readIds(heldOut)).filter((id) => trained.includes(id))).toEqual([])
    expect(set.getReport().notes).toEqual([
      'identical copies, split like their originals: 16',
      'identical copies with another label than the original: 8',
    ])
  })

  it('substitutes a sample of the same class and side for a file that is lost during a round', async () => {
    const node = new Node(toImages(NAMES), { cacheBytes: 0 })
    const { set, training } = await node.load()
    const before = await readAll(training)
    const [deleted = 0, damaged = 0, ...left] = before.ids
    rmSync(join(node.dir, NAMES[deleted] ?? ''))
    truncateSync(join(node.dir, NAMES[damaged] ?? ''), 45)
    const after = await readAll(training)
    expect([new Set(after.ids), after.labels]).toEqual([new Set(left), before.labels])
    expect(training.content?.getDigest(0)).toEqual(training.content?.getDigest(2))
    expect([set.isStale(), set.getReport().skipped]).toEqual([true, { deletedFile: 2 }])
    rmSync(node.dir, { recursive: true })
    await expect(readAll(training)).rejects.toThrow('all its training files were deleted or damaged')
  })

  it('gives the same samples if the cache is full, and says what size it needs', async () => {
    const node = new Node(toImages(NAMES), { cacheBytes: 3 * getStoredBytes(PIXELS) })
    const { set, source } = await node.load()
    expect(await readAll(source)).toEqual(await readAll((await new Node().load()).source))
    expect([node.countRecords(), set.getReport().notes]).toEqual([
      3,
      [expect.stringContaining('cacheSize to at least 1Mi')],
    ])
  })

  it('goes on with notes if the disk cannot be written', async () => {
    const node = new Node()
    rmSync(node.stateDir, { recursive: true })
    writeFiles('/', { [node.stateDir]: 'not a directory' })
    const { set, source } = await node.load()
    expect(new Set(await readIds(source)).size).toBe(16)
    expect(set.getReport().notes).toEqual([
      expect.stringContaining('index'),
      expect.stringContaining('sample cache'),
    ])
  })

  it('ignores a damaged index', async () => {
    const node = new Node()
    await node.load()
    const index = readFileSync(join(node.stateDir, 'files.index'))
    writeFiles(node.stateDir, { 'files.index': index.fill(7, index.length - 100) })
    expect((await node.load()).source.count).toBe(16)
    expect([node.reads, node.decodes]).toEqual([16, 0])
  })

  it('resumes an aborted first pass', async () => {
    const node = new Node()
    const controller = new AbortController()
    const set = await node.open((done) => done === 5 && controller.abort(new Error('stop')))
    await expect(set.prepare({ manifest: CLASSIFIER, round: 1, signal: controller.signal })).rejects.toThrow(
      'stop',
    )
    const first = node.reads
    expect((await node.load()).source.count).toBe(16)
    expect([first < 8, first + node.reads]).toEqual([true, 16])
  })

  it('counts the training classes for the survey without reading a file', async () => {
    const node = new Node()
    const summary = await (await node.open()).summarize(SPLIT, { minimum: 2, columns: 0 })
    expect(node.reads).toBe(0)
    const { labels } = await readAll((await node.load()).training)
    const classes = [0, 1].map((wanted) => labels.filter((label) => label === wanted).length)
    expect(summary).toEqual({ samples: labels.length, columns: [], classes })
  })

  it('splits files with times by time, and rejects a random split', async () => {
    const configuration = configure(
      createFolder(toImages(['a', 'b', 'c', 'd'].map((name) => `red/${name}.png`))),
    )
    const set = new FileSet(
      { ...(await listFolder(configuration)), times: Float64Array.of(4, 9, 1, 2) },
      configuration,
    )
    expect(await set.divide(CLASSIFIER, SPLIT)).toMatchObject({ heldOut: Uint32Array.of(1), border: 9 })
    await expect(set.divide(CLASSIFIER, { ...SPLIT, kind: HoldoutSplit.RANDOM })).rejects.toThrow('to Tail')
  })

  it('reads recordings without labels, and notes those that are padded or cut', async () => {
    const contents = {
      'a.wav': encodeWav(new Float32Array(8).fill(0.5), 8000),
      'b.WAV': encodeWav(new Float32Array(99), 8000),
    }
    const node = new Node(contents, {
      labels: { type: 'None' },
      image: undefined,
      audio: { sampleRate: 8000 },
    })
    node.manifest = aManifest({ input: [PIXELS], label: [0] })
    node.split = { ...SPLIT, fraction: 1 }
    const { set, heldOut } = await node.load()
    expect((await readAll(heldOut, 0)).ids).toEqual([expect.closeTo(0.5, 3), 0])
    expect(set.getReport().notes).toEqual([
      expect.stringMatching(/are padded with silence: 1$/),
      expect.stringMatching(/are cut: 1$/),
    ])
  })

  it.each([
    [{}, [expect.stringContaining('far above unit scale')]],
    [{ scaledLabels: true } as const, []],
  ])('notes large numeric labels unless they are scaled: %j', async (changes, notes) => {
    const names = Array.from({ length: 20 }, (_, index) => `${index}.png`)
    const table = `file,label\n${names.map((name) => `${name},5000\n`).join('')}`
    const labels = { type: 'Table', file: 'l.csv' } as const
    const node = new Node(
      { ...toImages(names), 'l.csv': table },
      { labels, labelClasses: undefined, ...changes },
    )
    node.manifest = aManifest({ input: INPUT, label: [1] })
    expect((await node.load()).set.getReport().notes).toEqual(notes)
  })

  it("skips a camera's frame whose label is no class, because nobody can correct it", async () => {
    const configuration = configure(createFolder(toImages(NAMES)))
    const files = await listFolder(configuration)
    files.labels[3] = 7
    const set = new FileSet(files, { ...configuration, frames: true })
    const { ids, labels } = await readAll((await set.divide(CLASSIFIER, SPLIT)).source)
    expect(labels).toEqual(ids.map((id) => id % 2))
    expect(set.getReport()).toMatchObject({ samples: 15, skipped: { unknownLabel: 1 } })
  })

  it.each<[Partial<DatasetConfiguration>, Parameters<typeof aManifest>[0], string]>([
    [{ image: undefined }, { input: INPUT, label: [] }, "set image or audio in the EdgeModel's inputs"],
    [{}, { input: INPUT, label: [3] }, 'its files have 1 label values each'],
    [{ labels: { type: 'None' } }, { input: INPUT, label: [] }, 'its files have no labels'],
    [{}, { input: INPUT, label: [], classes: 1 }, '8 of its labels are not an integer class from 0 to 0'],
    [{ image: { bitDepth: 16 } }, { input: INPUT, label: [] }, 'none of its 16 files can be used'],
  ])('rejects %j for the model %j', async (changes, shapes, message) => {
    const node = new Node(toImages(NAMES), changes)
    node.manifest = aManifest(shapes)
    await expect(node.load()).rejects.toThrow(message)
  })
})

describe('a set of files with masks', () => {
  const stripes = (row: number[]) =>
    encodePng({
      height: SIDE,
      width: SIDE,
      channels: 1,
      data: Uint8Array.from([...row, ...row, ...row, ...row]),
    })

  function createNode(mask: number[], changes: Partial<DatasetConfiguration>, others: Contents = {}): Node {
    const contents = { 'a.png': stripes([10, 20, 30, 40]), 'a_m.png': stripes(mask), ...others }
    const node = new Node(contents, { labels: { type: 'Masks', suffix: '_m' }, ...changes })
    node.manifest = aManifest({ input: INPUT, label: [SIDE, SIDE], classes: 2, ignores: true })
    node.split = { ...SPLIT, fraction: 0 }
    return node
  }

  it.each([
    ['white as class 1', {}, [0, 1, 1, 1]],
    ['an ignored value as -1', { ignoredLabels: [255] }, [0, 1, -1, -1]],
  ])('reads %s', async (_, changes, expected) => {
    const { source } = await createNode([0, 1, 255, 255], changes).load()
    expect([source.labels, (await readAll(source, PIXELS)).labels.slice(0, SIDE)]).toEqual([
      undefined,
      expected,
    ])
  })

  it.each([
    [BINARY_LABEL, [0, 1, 1, 1], false],
    ['label', [0, 1, 255, 255], true],
  ])('reads a mask for the input %s of an own loss', async (name, expected, isNoted) => {
    const node = createNode([0, 1, 255, 255], { labelClasses: undefined })
    const { label, ...manifest } = aManifest({ input: INPUT, label: [SIDE, SIDE] })
    node.manifest = { ...manifest, loss: { type: 'Model' }, label: { ...label, name } }
    const { source, set } = await node.load()
    expect((await readAll(source, PIXELS)).labels.slice(0, SIDE)).toEqual(expected)
    expect(set.getReport().notes.join().includes('loss unchanged')).toBe(isNoted)
  })

  it('skips an image whose pixels are all ignored', async () => {
    const others = { 'b.png': aPng(1), 'b_m.png': aPng(255) }
    const { set } = await createNode([0, 1, 255, 255], { ignoredLabels: [255] }, others).load()
    expect(set.getReport()).toMatchObject({ samples: 1, skipped: { ignoredLabel: 1 } })
  })

  it('flips a mask with its image', async () => {
    const { source } = await createNode([1, 0, 0, 0], { augmentation: { horizontalFlip: true } }).load()
    const draw = Array.from({ length: 20 }, (_, index) => index).find(
      (value) => source.content?.getVariant(value) === 1,
    )
    const { x, labels } = await readAll(source, PIXELS, draw)
    expect([...x.slice(0, SIDE), ...labels.slice(0, SIDE)]).toEqual([40, 30, 20, 10, 0, 0, 0, 1])
  })

  it('skips images whose masks do not fit, and counts pixels only for a local inspection', async () => {
    const others = {
      ...toImages(['b.png', 'c.png', 'd.png']),
      'b_m.png': aPng(7),
      'c_m.png': aPng(9, 8),
      'd_m.png': 'text',
    }
    const node = createNode([1, 0, 0, 0], {}, others)
    const { set } = await node.load()
    expect(set.getReport()).toMatchObject({ samples: 1, skipped: { invalidMask: 3 } })
    expect((await set.summarize(node.split, { minimum: 1, columns: 0 })).classes).toEqual([0, 0])
    const files = await listFolder(configure(node.dir, node.changes))
    const counts = await countMaskClasses(files, Uint32Array.of(0, 1, 2, 3), { classes: 2, ignored: [] })
    expect(counts).toEqual([3072, 1024])
  })
})

describe('names of files and directories', () => {
  const MARKER = 'zebra4711'
  const names = [...NAMES.map((name) => name.replace('/', `/${MARKER}/${MARKER}`)), `${MARKER}/a.png`]
  const contents = {
    ...toImages(names),
    [`red/${MARKER}.jpg`]: MARKER,
    [`red/${MARKER}.gif`]: `GIF89a${MARKER}`,
    'good.csv': `file,label,${MARKER}\n${MARKER}0,red,1\n${MARKER}1,green,1\n${MARKER}2,${MARKER},1\n${MARKER}x,red,1\n`,
    'headless.csv': `${MARKER}0,red\n${MARKER}1,green\n`,
    'broken.csv': `file,label\n${MARKER}0,${MARKER}\n"${MARKER},1,2\n`,
  }

  it.each<Partial<DatasetConfiguration>>([
    {},
    { cacheBytes: 0 },
    { labelClasses: ['cat', 'dog'] },
    { labelClasses: undefined },
    { labels: { type: 'Folder', level: 2 } },
    { labels: { type: 'Masks', suffix: '1' } },
    ...['good', 'headless', 'broken', 'absent'].map((name) => ({
      labels: { type: 'Table' as const, file: `${name}.csv` },
    })),
    { labels: { type: 'Table', file: 'good.csv' }, labelClasses: undefined },
  ])('are in no report, error or stored file with %j', async (changes) => {
    const node = new Node(contents, changes)
    const texts: string[] = []
    try {
      const { set, training } = await node.load()
      texts.push(JSON.stringify(set.getReport()), readFileSync(join(node.stateDir, 'files.index'), 'latin1'))
      rmSync(node.dir, { recursive: true })
      await readAll(training)
    } catch (error) {
      expect(error).toHaveProperty('name', 'TrainingFailure')
      texts.push((error as Error).stack ?? '')
    }
    expect(texts.join('')).toMatch(/samples|data set/)
    expect(texts.join('')).not.toContain(MARKER)
  })
})
