// The .tflite form must be stored and signed however the hub came by the version.
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import { computeDigest } from '#util/digest.ts'
import { floatTensor } from '#training/graph/graph.ts'
import { withMetadata } from '#training/onnx/proto/metadata.ts'
import { modelBytes, node } from '#training/testdata/models.ts'
import { FORM_KEY, writeOmission, writeRecipe } from '#training/tflite/recipe.ts'
import { extractTfliteForm } from '../compiler/tflite-form.ts'
import { TestFleet } from '../recovery/testing/fleet.ts'
import { agentToken, memorySource, tinyCompiler } from '../testing/fakes.ts'
import { MODEL_URI } from '../testing/harness.ts'
import { createOutputWriter } from '../compiler/output.ts'

const ONNX = modelBytes({ nodes: [node('Mul', ['x', 'f'], 'y')], initializers: { f: floatTensor([2], [1]) } })
const FORMS = [Buffer.from('first form'), Buffer.from('trained form')] as const
const withForm = (bytes: Uint8Array) => withMetadata(ONNX, FORM_KEY, writeRecipe([{ bytes }]))
const describeFile = (bytes: Uint8Array) => ({ digest: computeDigest(bytes), size: bytes.length })
const rollout = (spec: object) => ({ rollout: { rollout: JSON.stringify(spec), steps: [], heldNodes: [] } })

let trained: Uint8Array
let jobs: number
const compiler: ModelCompiler = {
  ...tinyCompiler,
  admit: async () => Promise.resolve({ parameterCount: 4 }),
  compare: async () => Promise.resolve({}),
  compile: async () => {
    const graphs = {
      manifest: Buffer.from('a'),
      trainingStep: Buffer.from('b'),
      evaluation: Buffer.from('c'),
    }
    const tensors = [{ shape: [4], trainable: true }]
    return Promise.resolve({ ...graphs, parameters: new Uint8Array(16), trainableCount: 4, tensors })
  },
  publish: async () => Promise.resolve(trained),
  extractTflite: async (model) => {
    jobs += 1
    return extractTfliteForm(model, createOutputWriter(model))
  },
}

let files: Map<string, Uint8Array>
let fleet: TestFleet
beforeEach(async () => {
  ;[trained, jobs] = [withForm(FORMS[1]), 0]
  files = new Map([[MODEL_URI, withForm(FORMS[0])]])
  fleet = await TestFleet.start({ compiler, modelSource: memorySource(files) }, rollout({}))
})
afterEach(async () => fleet.stop())

async function expectBothForms(): Promise<void> {
  const { versions } = await fleet.state()
  expect(versions.map(({ tflite }) => tflite)).toEqual(FORMS.map(describeFile).reverse())
  for (const { manifest } of fleet.nodes[0].stored) {
    const form = FORMS[manifest.version - 1]!
    expect(manifest.tflite).toEqual(describeFile(form))
    expect((await fleet.scenario.blob(computeDigest(form), agentToken('a'))).body).toEqual(form)
  }
}

it('stores and signs the form of the source and of a trained version, and keeps both across a restart', async () => {
  await fleet.backUp()
  await expectBothForms()
})

it('extracts the form of a recovered version, and keeps it when a rollback signs the version again', async () => {
  files.clear()
  await fleet.restore()
  await fleet.applyUntilReady()
  await expect.poll(async () => (await fleet.state()).versions.length).toBe(2)
  const before = fleet.nodes[0].stored[1]?.manifest.created
  fleet.spec = rollout({ version: 1 })
  await fleet.apply()
  await fleet.waitUntilServing(1)
  expect(fleet.nodes[0].stored[0]?.manifest.created).not.toBe(before)
  await expectBothForms()
})

it('stores the form of a version from a changed source', async () => {
  const form = Buffer.from('imported form')
  files.set(`${MODEL_URI}2`, withForm(form))
  fleet.spec = { ...fleet.spec, storageUri: `${MODEL_URI}2` }
  await fleet.apply()
  await fleet.waitUntilServing(3)
  expect(fleet.nodes[0].stored[0]?.manifest.tflite).toEqual(describeFile(form))
})

it('says why a version has no form, and runs no job for an ordinary model', async () => {
  trained = withMetadata(ONNX, FORM_KEY, writeOmission('a scale does not fit'))
  await fleet.train()
  trained = withMetadata(ONNX, `${FORM_KEY}.other`, 'text')
  await fleet.train()
  const { versions } = await fleet.state()
  expect(versions.slice(0, 2).map(({ tflite, tfliteOmission }) => [tflite, tfliteOmission])).toEqual([
    [undefined, undefined],
    [undefined, 'a scale does not fit'],
  ])
  expect(jobs).toBe(3)
})
