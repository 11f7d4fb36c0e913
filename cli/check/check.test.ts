import { execFile } from 'node:child_process'
import { copyFile, mkdtemp, rm, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { minimalModel, minimalRound, profileWithSensor } from '#crds/testing/manifests.ts'
import { readFixture } from '#training/tflite/testing/fixtures.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'
import { linearModel, generateRows, noise, toCsv, train, writeJob } from '../testing/job-folder.ts'

it('prints a warning in text and JSON output and exits with 0 when a profile is valid but unusable', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-check-'))
  onTestFinished(async () => await rm(folder, { recursive: true }))
  const file = join(folder, 'profile.json')
  await writeFile(file, JSON.stringify(profileWithSensor()).replace(':8883', ':99999'))
  const check = async (...flags: string[]) =>
    await promisify(execFile)(process.execPath, [CLI_PROGRAM, 'check', ...flags, file])
  const [text, json] = await Promise.all([check(), check('--json')])
  const [warning, ...rest] = text.stdout.split('\n')
  expect(warning).toMatch(/: DeviceProfile "[^"]+": warning: spec\.sensors\[0\]\.mqtt\.address: port 99999 /)
  expect(rest).toEqual(['1 valid, 0 skipped (other API groups)', ''])
  expect(JSON.parse(json.stdout)).toEqual({ valid: 1, skipped: 0, errors: [], warnings: [warning] })
})

it("warns if a campaign's local model needs more memory than its pods have", async () => {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-check-'))
  onTestFinished(async () => await rm(folder, { recursive: true }))
  await copyFile(join(import.meta.dirname, '../../examples/digits/model.onnx'), join(folder, 'model.onnx'))
  const withLimit = (memory: string) => ({ template: { resources: { limits: { memory } } } })
  const objects = [
    minimalModel(),
    minimalRound(withLimit('128Mi'), 'tight'),
    minimalRound({}, 'roomy'),
    minimalModel({ source: { storageUri: 'configmap://other/absent.onnx' } }, 'absent'),
    minimalRound({ ...withLimit('128Mi'), modelRef: { name: 'absent' } }, 'unknown'),
  ]
  await writeFile(join(folder, 'all.yaml'), objects.map((object) => JSON.stringify(object)).join('\n---\n'))
  const { stdout } = await promisify(execFile)(process.execPath, [CLI_PROGRAM, 'check', folder])
  expect(stdout.split('\n')).toEqual([
    expect.stringMatching(
      /FederatedRound "tight": warning: a training pod needs up to 256Mi, .* is 128Mi: raise it/,
    ),
    '5 valid, 0 skipped (other API groups)',
    '',
  ])
})

it('notes that a wide table is judged by fewer rows, which casts no doubt on the start', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-check-'))
  onTestFinished(async () => await rm(folder, { recursive: true }))
  const names = Array.from({ length: 100 }, (_, at) => `x${at}`)
  const row = (index: number) =>
    Object.fromEntries([...names, 'label'].map((name, at) => [name, noise(index, at).toFixed(2)]))
  writeJob(folder, {
    model: linearModel(names.length, 1),
    rounds: { first: train('MeanSquaredError', 0.1) },
    row,
    files: { 'data/a/samples.csv': toCsv(generateRows(row, 0, 300)) },
  })
  const run = async (...args: string[]) =>
    (await promisify(execFile)(process.execPath, [CLI_PROGRAM, ...args, folder])).stdout
  expect(await run('check', '--strict')).toMatch(/note: the table has 101 columns, .*\n.* would start\n$/)
  expect(await run('data', 'inspect')).toContain('\nnote: the table has 101 columns, ')
})

it('warns of a model that the hub would reject', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-check-'))
  onTestFinished(async () => await rm(folder, { recursive: true }))
  await writeFile(join(folder, 'model.onnx'), readFixture('int16'))
  const objects = [minimalModel(), minimalRound()]
  await writeFile(join(folder, 'all.yaml'), objects.map((object) => JSON.stringify(object)).join('\n---\n'))
  const { stdout } = await promisify(execFile)(process.execPath, [CLI_PROGRAM, 'check', folder])
  expect(stdout).toMatch(/warning: .* the .tflite file is quantized to int16.*\n2 valid/)
})

it('warns if a served model is too large for the agents, even without a campaign', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-check-'))
  onTestFinished(async () => await rm(folder, { recursive: true }))
  await writeFile(join(folder, 'large.onnx'), '')
  await truncate(join(folder, 'large.onnx'), 100 * 2 ** 20)
  const source = { storageUri: 'https://models.example/large.onnx', digest: `sha256:${'0'.repeat(64)}` }
  const objects = [
    minimalModel({ source, serving: { nodeSelector: {} } }, 'served'),
    minimalModel({ source, serving: undefined }, 'idle'),
  ]
  await writeFile(join(folder, 'all.yaml'), objects.map((object) => JSON.stringify(object)).join('\n---\n'))
  const { stdout } = await promisify(execFile)(process.execPath, [CLI_PROGRAM, 'check', folder])
  expect(stdout).toMatch(/^.*EdgeModel "served": warning: agents need about 640Mi .*\n2 valid/)
})

it('warns about image settings and frozen patterns that do not fit the local model', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-check-'))
  onTestFinished(async () => await rm(folder, { recursive: true }))
  await copyFile(join(import.meta.dirname, '../../examples/lights/model.onnx'), join(folder, 'model.onnx'))
  const pair = (name: string, image: object, frozenParameters?: string[]) => {
    const training = {
      loss: { type: 'SoftmaxCrossEntropy' },
      optimizer: { type: 'SGD', learningRate: 0.1 },
      frozenParameters,
    }
    return [minimalModel({ inputs: [{ image }] }, name), minimalRound({ modelRef: { name }, training }, name)]
  }
  const objects = [
    ...pair('size', { resize: 256, crop: 224 }),
    ...pair('units', { mean: [128], std: [64] }),
    ...pair('frozen', {}, ['absent.*']),
  ]
  await writeFile(join(folder, 'all.yaml'), objects.map((object) => JSON.stringify(object)).join('\n---\n'))
  const { stdout } = await promisify(execFile)(process.execPath, [CLI_PROGRAM, 'check', folder])
  expect(stdout.split('\n')).toEqual([
    expect.stringMatching(/"size": warning: .*crop is 224/),
    expect.stringMatching(/"units": warning: .*set divideBy: 1/),
    expect.stringMatching(/"frozen": warning: .*matches no initializer/),
    '6 valid, 0 skipped (other API groups)',
    '',
  ])
})
