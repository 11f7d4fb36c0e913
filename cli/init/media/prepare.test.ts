// Tests `tributary init` on images and audio.
import { readdirSync, readFileSync, statSync, readlinkSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { createFolder, aPng } from '#data-readers/folders/testing/folder.ts'
import {
  AUDIO,
  AUTOENCODER,
  IMAGES,
  MASKS,
  REGRESSION,
  TABLE,
  writeFiles,
} from '#simulation/testing/media-folder.ts'
import { filled, modelBytes, node, x } from '#training/testdata/models.ts'
import { aShard } from '#data-readers/folders/testing/exports.ts'
import { inspectFiles } from '../../data/media/inspect-files.ts'
import { planInspection } from '../../data/plan.ts'
import type { InitFlags } from '../flags.ts'
import { init } from '../init.ts'
import { toCells } from '#data-readers/cells/table.ts'
import { chooseGoal } from './goal.ts'

type Job = Pick<typeof IMAGES, 'model' | 'makeFiles'>

function setUp({ model, makeFiles }: Job) {
  const root = createFolder({ 'model.onnx': modelBytes(model) })
  for (const [seed, name] of ['north', 'south', 'test'].entries())
    writeFiles(join(root, 'all', name), makeFiles(seed))
  const folder = join(root, 'campaign')
  const north = join(root, 'all/north')
  const run = (flags: Partial<InitFlags> = {}): Promise<string[]> =>
    init(folder, { data: [join(root, 'all')], model: join(root, 'model.onnx'), ...flags })
  const readModelSpec = (): unknown =>
    (parse(readFileSync(join(folder, 'manifests/edge-model.yaml'), 'utf8')) as { spec: unknown }).spec
  return { folder, north, run, readModelSpec }
}

/** Reads the files as the nodes do, with the compiled model. */
async function readNodes(folder: string): Promise<unknown[]> {
  const { targets } = await planInspection(folder)
  const all = await Promise.all(targets.map((target) => inspectFiles(target, 0)))
  return all.map(({ inspection: { name, samples, error } }) => error ?? `${name} ${samples}`)
}

const classes = ['green', 'red']

describe('init on images and audio', () => {
  it.each([
    { name: 'class directories', job: IMAGES, spec: { inputs: [{ image: {} }], outputs: [{ classes }] } },
    { name: 'a table of classes', job: TABLE, spec: { outputs: [{ column: 'label', classes }] } },
    {
      name: 'a table of numbers',
      job: REGRESSION,
      flags: { task: 'regression' as const },
      spec: { outputs: [{ scale: { type: 'Standard' } }] },
    },
    { name: 'masks', job: MASKS, spec: { inputs: [{ image: {} }] }, count: 6 },
    {
      name: 'anomalies',
      job: AUTOENCODER,
      flags: { task: 'anomalies' as const },
      spec: { outputs: [{ reconstruct: true }] },
    },
    { name: 'recordings', job: AUDIO, spec: { inputs: [{ audio: { sampleRate: 8000 } }] } },
  ])('writes a folder that the nodes can read for $name', async ({ job, flags, spec, count = 12 }) => {
    const { folder, run, readModelSpec } = setUp(job)
    await run(flags)
    expect(readModelSpec()).toMatchObject(spec)
    expect(await readNodes(folder)).toEqual([`north ${count}`, `south ${count}`, `test/ ${count}`])
  })

  it.each([
    { name: 'class directories', job: IMAGES, count: 6 },
    { name: 'a label table', job: TABLE, count: 6 },
    { name: 'masks', job: MASKS, count: 3 },
  ])('splits $name among nodes without copying a file', async ({ job, count }) => {
    const { folder, north, run } = setUp(job)
    await run({ data: [north], nodes: 2 })
    expect(await readNodes(folder)).toEqual([`node-1 ${count}`, `node-2 ${count}`])
    const images = readdirSync(north, { recursive: true, encoding: 'utf8' }).filter((name) =>
      name.endsWith('.png'),
    )
    expect(new Set(images.map((name) => statSync(join(north, name)).nlink))).toEqual(new Set([2]))
  })

  it("gives the label table's other columns to a model's second input", async () => {
    const { folder, run, readModelSpec } = setUp({
      model: {
        inputs: [{ ...x('batch', 3), name: 'facts' }, x('batch', 3, 4, 4)],
        initializers: { weight: filled(0, 51, 2) },
        nodes: [
          node('Flatten', ['x'], 'flat'),
          node('Concat', ['flat', 'facts'], 'both', { axis: { kind: 'int', value: 1 } }),
          node('MatMul', ['both', 'weight'], 'y'),
        ],
      },
      makeFiles(seed) {
        const files = TABLE.makeFiles(seed)
        const [header, ...rows] = String(files['labels.csv']).trim().split('\n')
        const lines = rows.map((row, at) => `${row},${(at * 7) % 5}.5,${at % 2 ? 'day' : 'night'}`)
        return { ...files, 'labels.csv': [`${header},speed,light`, ...lines].join('\n') }
      },
    })
    await run()
    const columns = [{ name: 'speed' }, { name: 'light', categories: ['day', 'night'] }]
    expect(readModelSpec()).toMatchObject({
      inputs: [
        { name: 'x', image: {} },
        { name: 'facts', columns },
      ],
    })
    expect(await readNodes(folder)).toEqual(['north 12', 'south 12', 'test/ 12'])
  })

  it.each<[string, (north: string) => object]>([
    ['--model is required', () => ({ model: undefined })],
    ['Pass --nodes COUNT', (north) => ({ data: [north] })],
    ['only one directory can be split, but --data has 2', () => ({ nodes: 2 })],
    ['has only 12 samples', (north) => ({ data: [north], nodes: 7 })],
    ['apply only to tables', () => ({ splitBy: 'site' })],
    ['need a table of file names', () => ({ label: 'color' })],
    ['or pass --task anomalies', (north) => ({ data: [join(north, 'red')], nodes: 2 })],
    ['give all directories one layout', (north) => ({ data: [north, join(north, '../south/red')] })],
    ['has the labels {"type":"None"}', (north) => ({ test: join(north, 'red') })],
  ])('fails with "%s"', async (message, getFlags) => {
    const { north, run } = setUp(IMAGES)
    await expect(run(getFlags(north))).rejects.toThrow(message)
  })
})

describe('a test set with splits', () => {
  it('is the test split of a directory', async () => {
    const { folder, run } = setUp(IMAGES)
    const dir = createFolder()
    for (const [seed, split] of ['train', 'test'].entries())
      writeFiles(join(dir, split), IMAGES.makeFiles(seed))
    await run({ data: [dir], nodes: 2, test: dir })
    expect(readlinkSync(join(folder, 'test'))).toBe(join(dir, 'test'))
  })

  it('is the validation split of Parquet files', async () => {
    const { folder, run } = setUp(IMAGES)
    const shard = (labels: number[]) =>
      aShard(
        labels.map((_, at) => aPng(at)),
        labels,
        classes,
      )
    const dir = createFolder({
      'train-0.parquet': shard([0, 1, 0, 1]),
      'validation-0.parquet': shard([0, 1, 1]),
    })
    await run({ data: [dir], nodes: 1, test: dir })
    const { targets } = await planInspection(folder, 'test/')
    expect((await inspectFiles(targets[0]!, 0)).inspection.samples).toBe(3)
  })
})

describe('a label table', () => {
  const withTable = (header: string, toLine: (file: number, seed: number) => string): Job => ({
    ...TABLE,
    makeFiles(seed) {
      const files = [...Array(24).keys()]
      const rows = files.map((file) => `${file}.png,${toLine(file, seed)}\n`)
      const images = files.map((file) => [`images/${file}.png`, aPng(24 * seed + file)] as const)
      return { ...Object.fromEntries(images), 'labels.csv': header + rows.join('') }
    },
  })
  const PATIENTS = withTable(
    'file,label,patient\n',
    (file, seed) => `${classes[file % 2]},${10 * seed + (file % 6)}`,
  )
  const MARKS = withTable('file,mole,cyst\n', (file) => (file % 2 ? '1.0,0.0' : '0.0,1.0'))
  const read = (folder: string, name: string): string => readFileSync(join(folder, name), 'utf8')

  it("keeps a patient's pictures on one node and one side", async () => {
    const { folder, north, run } = setUp(PATIENTS)
    expect(await run({ data: [north], nodes: 2 })).toContain('  groups  patient, held out whole')
    expect(new Set(read(folder, 'data/node-1/labels.csv').match(/\d+$/gm)).size).toBe(3)
    expect(await readNodes(folder)).toEqual(['node-1 12', 'node-2 12'])
  })

  it('with a column per class makes each a label', async () => {
    const { folder, run } = setUp(MARKS)
    await run()
    expect(read(folder, 'manifests/device-profile.yaml')).toContain('labelColumns: [mole, cyst]')
    expect(await readNodes(folder)).toEqual(['north 24', 'south 24', 'test/ 24'])
  })

  it('with more such columns than the model has outputs needs --label', () => {
    const columns = new Map(['mole', 'cyst', 'wart'].map((name) => [name, toCells(['0', '1', '0'])]))
    const layout = { name: '', labels: { type: 'Table' as const }, table: { rows: 3, columns } }
    expect(() => chooseGoal(layout, [layout], {}, 2)).toThrow(
      'Pass --label COLUMN, or a --model with 3 outputs',
    )
  })

  it('may lack a header', async () => {
    const { folder, run } = setUp(withTable('', (file) => classes[file % 2] ?? ''))
    await run({ set: ['csv.header=file,label'] })
    expect(await readNodes(folder)).toEqual(['north 24', 'south 24', 'test/ 24'])
  })
})
