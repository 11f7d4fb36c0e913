import { expect, it } from 'vitest'
import { filled, modelBytes, node, x } from '#training/testdata/models.ts'
import { parseTraining } from '#federation/coordinator/plan/plan.ts'
import { compileForPod } from '#training/compiler/memory/pod.ts'
import { withDescription } from '#training/data/data-description.ts'
import { withCampaignSettings } from '#training/data/data.ts'
import { withClassWeights } from '#training/data/stored-weights.ts'
import { constant } from '#training/data/preprocessing.ts'
import { CENTERS } from '#training/onnx/proto/scale-names.ts'
import { readModel } from '#training/onnx/read.ts'
import { identifyModel } from './model-digest.ts'
import { readProposal } from './proposal.ts'
import { anAssignment } from '../testing/assignments.ts'

async function identify(op: string, name: string, frozen: number, trained: number): Promise<string> {
  const nodes = [
    constant(name, filled(frozen, 1, 1)),
    node(op, ['x', name], 'h'),
    node('MatMul', ['h', 'w'], 'y'),
  ]
  const file = modelBytes({ inputs: [x('batch', 1)], nodes, initializers: { w: filled(trained, 1, 2) } })
  return (await identifyFile(file)).digest
}

async function identifyFile(file: Uint8Array): ReturnType<typeof identifyModel> {
  const { shared } = await compileForPod(readModel(file), {
    configuration: parseTraining(readProposal(anAssignment()).plan.training),
  })
  return await identifyModel(file, shared.manifest)
}

it.each([
  ['trained weights', 'Sub', 'k', 1, true],
  ['a scale', 'Sub', CENTERS, 7, true],
  ['a constant', 'Sub', 'k', 7, false],
  ['a constant whose name starts like a scale', 'Sub', `${CENTERS}.k`, 7, false],
  ['a matrix with the name of a scale', 'MatMul', CENTERS, 7, false],
])("a model's digest and a change of %s", async (...[, op, name, frozen, isSame]) => {
  expect((await identify(op, name, 1, 1)) === (await identify(op, name, frozen, 2))).toBe(isSame)
})

const UNTRAINED = withDescription(
  modelBytes({
    inputs: [x('batch', 1)],
    nodes: [node('MatMul', ['x', 'w'], 'y')],
    initializers: { w: filled(1, 1, 2) },
  }),
  { classes: ['ok', 'worn'] },
)
const train = (measured: number[], nestsWeights?: boolean): Uint8Array =>
  withClassWeights(UNTRAINED, { trained: [0.5, 16], measured, continues: true, nestsWeights })

/** Release 0.6.0 computed these for the same files. */
const RELEASED = {
  untrained: 'sha256:1e1bc7429521fbee536409b50477ad2ded0d25a47bc75c7cbaff00416751ae18',
  measured: 'sha256:17aa3248e86a379c5fe937a5b6923bcff73ce03c51a80cfddc8dd5c10473ea4f',
  estimated: 'sha256:93d43e08eb8b563372503940a0b4e15cc78b66b7fcfd968ae6f7840bd4ca62aa',
}

it.each([
  ['no weights', UNTRAINED, undefined],
  [
    'settings for raw values',
    withCampaignSettings(UNTRAINED, { reading: '{"formatVersion":1,"dataset":{}}' }),
    undefined,
  ],
  ['untrained local parameters', withCampaignSettings(UNTRAINED, { lacksLocalParameters: true }), undefined],
  ['the weights of the default', train([0.6, 9], true), undefined],
  ['measured weights', train([0.6, 9]), RELEASED.measured],
  ['estimated weights', train([]), RELEASED.estimated],
])('gives a version with %s the digest of the untrained one, and that of 0.6.0', async (_, file, former) => {
  const { digest, formerDigest } = await identifyFile(file)
  expect([digest, formerDigest]).toEqual([RELEASED.untrained, former])
})
