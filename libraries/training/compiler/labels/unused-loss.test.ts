import { expect, it } from 'vitest'

import { readModel } from '../../onnx/read.ts'
import { withNamedLossDetached } from '../../onnx/transforms/detached-loss.ts'
import { checkTrainability } from '../trainability.ts'
import { compile, getCase } from './testing/cases.ts'

it('warns about a stored loss only if the campaign chooses a built-in loss', async () => {
  const model = withNamedLossDetached(getCase('Dice').model, {})
  const { warnings } = await compile(model, { loss: { type: 'BinaryCrossEntropy' } })
  expect(warnings[0]).toMatch(/own loss "loss" is unused, because training\.loss\.type is BinaryCrossEntropy/)
  expect((await compile(model, { loss: { type: 'Model' } })).warnings).toEqual([])
  expect((await checkTrainability(readModel(model))).warnings.join()).not.toContain('unused')
})
