import { expect, it } from 'vitest'
import { filled, modelBytes, node, x } from '#training/testdata/models.ts'
import { parseTraining } from '#federation/coordinator/plan/plan.ts'
import { compileForPod } from '#training/compiler/memory/pod.ts'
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
  const { shared } = await compileForPod(readModel(file), {
    configuration: parseTraining(readProposal(anAssignment()).plan.training),
  })
  return (await identifyModel(file, shared.manifest)).digest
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
