// Follows the committed detector from admission to a served version. The trainer itself needs PyTorch.
import { createHash } from 'node:crypto'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterAll, describe, expect, it } from 'vitest'
import { parse } from 'yaml'

import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { ServedModels } from '#edge-agent/testing/served-models.ts'
import type { CompilerOutput } from '#federation/coordinator/compiler.ts'
import { TensorDescriptor } from '#federation/trainer/descriptor.ts'
import { decodeModel } from '#training/onnx/read.ts'
import { prepare } from './scenes.ts'
import { startTestCompiler } from '#hub/testing/compiler.ts'

const CONFIG_MAP_LIMIT = 1024 * 1024
const MODEL = join(import.meta.dirname, 'model.onnx')
const readText = (...path: string[]): string => readFileSync(join(...path), 'utf8')
const readSpec = (kind: string): unknown =>
  (parse(readText(import.meta.dirname, `manifests/${kind}.yaml`)) as { spec: unknown }).spec

const dir = mkdtempSync(join(tmpdir(), 'detection-'))
const compiler = startTestCompiler({ folder: dir })
const served = new ServedModels()
const { nodes, test } = await prepare({ nodes: ['a'], outDir: join(dir, 'data'), seed: 1 })
afterAll(async () => {
  await Promise.all([compiler.close(), served.close()])
  rmSync(dir, { recursive: true })
})

function getPath(output: CompilerOutput | undefined): string {
  if (output !== undefined && 'path' in output) return output.path
  throw new Error('expected the compiler to return a file')
}

function readBoxes(folder: string): number[][] {
  return readdirSync(folder)
    .filter((name) => name.endsWith('.txt'))
    .flatMap((name) => readText(folder, name).trimEnd().split('\n'))
    .map((line) => line.split(' ').map(Number))
}

async function detect(
  name: string,
  model: string,
): Promise<{ name: string; shape: number[]; data: number[] }[]> {
  await served.add(name, readFileSync(model))
  const body = readFileSync(join(test.path, '0006.jpg'))
  const response = await served.app.request(`/v2/models/${name}/infer`, { method: 'POST', body })
  expect(response.status).toBe(200)
  return ((await response.json()) as { outputs: Awaited<ReturnType<typeof detect>> }).outputs
}

describe('detection example', () => {
  it('has a model that fits into a ConfigMap, with the digest of the manifest and the README', () => {
    const model = readFileSync(MODEL)
    const digest = `sha256:${createHash('sha256').update(model).digest('hex')}`
    expect(Math.ceil(model.length / 3) * 4).toBeLessThan(CONFIG_MAP_LIMIT)
    expect(EdgeModelSpec.parse(readSpec('edge-model')).source?.digest).toBe(digest)
    expect(readText(import.meta.dirname, 'README.md')).toContain(digest)
  })

  it('trains on a data set that allows trainers', () => {
    const { dataset } = FederatedRoundSpec.parse(readSpec('federated-round'))
    const { datasets } = DeviceProfileSpec.parse(readSpec('device-profile'))
    expect(datasets).toMatchObject([{ name: dataset, allowTrainers: true }])
  })

  it('labels boxes inside the images, and shows the first node only cars', () => {
    const own = readBoxes(nodes.get('a')?.path ?? '')
    const all = readBoxes(test.path)
    expect(new Set(own.map(([label]) => label))).toEqual(new Set([0]))
    expect(new Set(all.map(([label]) => label))).toEqual(new Set([0, 1]))
    const edges = [...own, ...all].flatMap(([, x = NaN, y = NaN, width = NaN, height = NaN]) => [
      Math.abs(x - 0.5) + width / 2,
      Math.abs(y - 0.5) + height / 2,
    ])
    expect(Math.max(...edges)).toBeLessThan(0.501)
  })

  it('hands every tensor to a container trainer, and serves boxes for a JPEG from its weights', async () => {
    const model = getPath((await compiler.admit(MODEL, undefined, JSON.stringify({ image: {} }))).described)
    const compiled = await compiler.compile(model, {
      type: 'ContainerTraining',
      configuration: '{}',
      trainer: { runningState: [] },
    })
    const manifest = getPath(compiled.manifest)
    const { names, parameters, parameterCount } = TensorDescriptor.parse(JSON.parse(readText(manifest)))
    const recorded = decodeModel(readFileSync(MODEL)).metadataProps.find(
      ({ key }) => key === 'tributary.tensors',
    )
    expect(JSON.parse(recorded?.value ?? '')).toEqual({ version: 1, names })
    expect(parameters.map(({ name }) => name)).toEqual(names)
    expect(compiled.warnings).toEqual([])

    // Without weights, every anchor gives the background and both classes the same probability.
    writeFileSync(join(dir, 'zeros'), new Float32Array(parameterCount))
    const version = await compiler.publish({ model, manifest, parameters: join(dir, 'zeros') })
    const [count, boxes, scores, labels] = await detect('trained', getPath(version))
    expect([count, boxes, scores, labels]).toMatchObject([
      { name: 'count', shape: [1, 1], data: [0] },
      { name: 'boxes', shape: [1, 10, 4] },
      { name: 'scores', shape: [1, 10] },
      { name: 'labels', shape: [1, 10] },
    ])
    expect(scores?.data[0]).toBeCloseTo(1 / 3, 5)
    expect(boxes?.data.filter((edge) => !(edge >= 0 && edge <= 1))).toEqual([])
    expect((await detect('initial', model))[2]?.data[0]).toBeGreaterThan(0.34)
  })

  it("gives the camera's actuator and twin the example's model", () => {
    const { spec } = parse(readText(import.meta.dirname, 'camera.yaml')) as { spec: unknown }
    expect(DeviceProfileSpec.parse(spec)).toMatchObject({
      datasets: [{ name: 'frames', report: { model: 'detection' } }],
      actuators: [{ dataset: 'frames', model: 'detection' }],
    })
  })
})
