// Tests `tributary data inspect` on folders of images and audio.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { loadSharp } from '#data-readers/media/sharp.ts'
import {
  AUDIO,
  IMAGES,
  MASKS,
  TABLE,
  TRAINING,
  writeFiles,
  writeMediaFolder,
} from '#simulation/testing/media-folder.ts'
import { writeCampaign } from '../../testing/campaign-folder.ts'
import { type InspectFlags, inspectFolder } from '../inspect-folder.ts'
import type { FilesInspection } from './inspect-files.ts'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-inspect-'))
})
afterEach(() => {
  vi.restoreAllMocks()
  rmSync(folder, { recursive: true })
})

async function inspect(flags: Partial<InspectFlags> = {}, path = folder) {
  const written = { stdout: '', stderr: '' }
  for (const name of ['stdout', 'stderr'] as const)
    vi.spyOn(process[name], 'write').mockImplementation((text) => Boolean((written[name] += String(text))))
  const status = await inspectFolder(path, { samples: 2, ...flags })
  vi.restoreAllMocks()
  return { status, ...written }
}

async function inspectAsJson(path = folder) {
  return JSON.parse((await inspect({ json: true }, path)).stdout) as {
    devices: FilesInspection[]
    suggestion: string
  }
}

describe('data inspect with manifests', () => {
  it('shows formats, classes, the split, the cache and skipped files', async () => {
    const round = { evaluation: { split: 'Stratified', holdoutFraction: 0.5 } }
    writeMediaFolder(folder, IMAGES, { round, dataset: { cacheSize: '8Ki' } })
    writeFiles(folder, { 'data/a/red/\u001B.png': 'x', 'data/a/blue/1.png': 'x' })
    const { status, stdout } = await inspect({ device: 'a' })
    expect(status).toBe(0)
    for (const text of [
      'format    12 PNG',
      'size      4 × 4 pixels',
      'input     RGB, stretched to 4 × 4',
      '12 files, 6 of them held out',
      'by class: red: 6, green: 6',
      'held out: red: 3, green: 3',
      'cache     48 KiB for decoded samples; cacheSize is 8 KiB',
      "set the data set's cacheSize to at least 1Mi",
      'undeclaredClass: blue/1.png',
      'brokenFile: red/',
      'green/0.png -> green',
    ])
      expect(stdout).toContain(text)
    expect(stdout).not.toContain('\u001B')
  })

  it.each([
    { name: 'a label table', job: TABLE, text: 'images/0.png -> red' },
    { name: 'masks', job: MASKS, text: 'pixels by class: red: 75.0 %, green: 25.0 %' },
    { name: 'audio', job: AUDIO, text: '12 WAV (8000 Hz, mono)' },
  ])('describes $name', async ({ job, text }) => {
    writeMediaFolder(folder, job)
    expect((await inspect()).stdout).toContain(text)
  })

  it('reads test/ after the devices, without a split, and selects it with --device', async () => {
    writeMediaFolder(folder, IMAGES)
    writeFiles(folder, { 'test/red/half.png': 'x' })
    expect((await inspectAsJson()).devices).toMatchObject([
      { name: 'a' },
      { name: 'b' },
      { name: 'test/', samples: 12, heldOut: null, cache: null, skipped: { brokenFile: 1 }, error: null },
    ])
    expect((await inspect({ device: 'a' })).stdout).not.toContain('test/')
    expect((await inspect({ device: 'test/' })).stdout).toMatch(/^test\/: [^]*brokenFile: red\/half\.png/)
  })

  it('exits with 1 if test/ is unusable, and with 2 if it is selected but absent', async () => {
    writeMediaFolder(folder, IMAGES)
    rmSync(join(folder, 'test'), { recursive: true })
    expect((await inspect({ device: 'test/' })).status).toBe(2)
    writeFiles(folder, { 'test/blue/1.png': 'x' })
    expect((await inspect()).status).toBe(1)
  })

  it('exits with 1 and names the files if a device has no usable one', async () => {
    writeMediaFolder(folder, IMAGES)
    writeFiles(folder, { 'data/c/red/1.png': 'x' })
    const { status, stdout } = await inspect()
    expect(stdout).toMatch(/brokenFile: red\/1\.png[^]*REJECTED {2}DatasetUnreadable/)
    expect(status).toBe(1)
  })
})

describe('data inspect --sheet', () => {
  async function readSheet(): Promise<{ height: number; getPixel: (x: number, y: number) => number[] }> {
    const sheet = join(folder, 'sheet.png')
    await inspect({ device: 'a', sheet })
    const image = (await loadSharp())(readFileSync(sheet))
    const { data, info } = await image.raw().toBuffer({ resolveWithObject: true })
    const getPixel = (x: number, y: number) => [...data.subarray(3 * (y * info.width + x)).subarray(0, 2)]
    return { height: info.height, getPixel }
  }

  it('draws the classes side by side, and augmented rows below', async () => {
    const training = { ...TRAINING, augmentation: { brightness: 0.9 } }
    writeMediaFolder(folder, IMAGES, { round: { training } })
    const { height, getPixel } = await readSheet()
    expect([height, getPixel(50, 50), getPixel(950, 50)]).toEqual([304, [255, 0], [0, 255]])
    expect(Math.min(...[50, 150, 250, 350, 450].map((x) => getPixel(x, 150)[0] ?? 0))).toBeLessThan(255)
  })

  it('draws each mask below its image', async () => {
    writeMediaFolder(folder, MASKS)
    const { getPixel } = await readSheet()
    expect([getPixel(10, 50), getPixel(10, 150), getPixel(90, 150)].flat()).toEqual([0, 255, 128, 0, 0, 0])
  })

  it('draws a recording as a waveform', async () => {
    writeMediaFolder(folder, AUDIO)
    const { getPixel } = await readSheet()
    expect([getPixel(50, 4), getPixel(50, 67)].flat()).toEqual([255, 255, 0, 60])
  })

  it('rejects tables', async () => {
    writeCampaign(folder)
    const { status, stderr } = await inspect({ sheet: join(folder, 'sheet.png') })
    expect([status, stderr]).toEqual([2, expect.stringContaining('only images and audio can be drawn')])
  })
})

describe('data inspect without manifests', () => {
  it.each([
    { name: 'class folders', job: IMAGES, text: 'classes: [green, red]', samples: 12 },
    { name: 'label tables', job: TABLE, text: 'file: labels.csv', samples: 12 },
    { name: 'masks', job: MASKS, text: 'directory: masks', samples: 6 },
    { name: 'recordings', job: AUDIO, text: 'sampleRate: 8000', samples: 12 },
  ])('suggests manifests that read $name', async ({ job, text, samples }) => {
    for (const device of ['a', 'b']) writeFiles(join(folder, 'data', device), job.makeFiles(0))
    writeFiles(folder, { 'info.yaml': 'source: a camera' })
    const one = await inspectAsJson(join(folder, 'data/a'))
    expect(one.devices).toMatchObject([{ name: 'a', samples, error: null }])
    expect(one.suggestion).toContain(text)
    const both = [
      { name: 'a', samples },
      { name: 'b', samples },
    ]
    expect(await inspectAsJson()).toMatchObject({ devices: both, suggestion: one.suggestion })
    writeFiles(folder, { 'info.yaml': one.suggestion })
    const checked = await inspectAsJson()
    expect(checked.devices).toMatchObject(both.map((device) => ({ ...device, model: 'samples' })))
  })

  it.each([
    ['ant Zebra', '[Zebra, ant]', true],
    ['c2 c10', '[c10, c2]', true],
    ['red green', '[green, red]', false],
  ])(
    'sorts the classes %s as torchvision does, with a note if that is unusual',
    async (names, sorted, isNoted) => {
      const [image = ''] = Object.values(IMAGES.makeFiles(0))
      writeFiles(folder, Object.fromEntries(names.split(' ').map((name) => [`${name}/a.png`, image])))
      const { stdout, stderr } = await inspect()
      expect(stdout).toContain(`classes: ${sorted}`)
      expect(`${stdout}${stderr}`.includes("torchvision's ImageFolder")).toBe(isNoted)
    },
  )

  it('compares recordings with the assumed length, because there is no model', async () => {
    writeFiles(folder, AUDIO.makeFiles(0))
    const { stdout } = await inspect()
    expect(stdout).toContain('shorter than the assumed length of 1 s, and are padded with silence: 12')
    expect(stdout).not.toContain("the model's input")
  })

  it('asks for manifests if the folder has no data', async () => {
    writeFiles(folder, { 'data/a/notes.md': 'Nothing yet.' })
    expect(await inspect()).toMatchObject({
      status: 2,
      stderr: expect.stringContaining('no manifests found') as string,
    })
  })
})
