import { describe, expect, it } from 'vitest'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { minimalModel } from '#crds/testing/manifests.ts'
import type { PlannedInputs } from '#training/data/planned-inputs.ts'
import { getModelDataConfig } from '../federated-round/training-pod/dataset-config.ts'
import { serializeDataSpec } from './data-spec.ts'

const parse = (spec: Record<string, unknown>) => EdgeModelSpec.parse(minimalModel(spec).spec)
const plan = (spec: EdgeModelSpec) => JSON.parse(serializeDataSpec(spec)) as PlannedInputs

describe('padding', () => {
  it.each([
    [{}, { padding: { value: 0 } }],
    [
      { scale: { type: 'Fixed', fixed: { center: 5, width: 2 } } },
      { padding: {}, center: 5, width: 2, optional: true, substitute: 5 },
    ],
    [
      { scale: { type: 'Standard' } },
      { padding: {}, optional: true, substitute: 0, learnt: { scale: true, substitute: true } },
    ],
    [{ missing: { type: 'Fixed', fixed: { value: 7 } } }, { padding: {}, optional: true, substitute: 7 }],
  ])('of a column with %j is sent to the hub', (column, expected) => {
    const spec = parse({ inputs: [{ columns: [{ name: 'a', padding: { size: 3 }, ...column }] }] })
    expect(plan(spec).columns).toEqual([{ name: 'a', size: 3, ...expected }])
    expect(getModelDataConfig(spec).optionalColumns).toEqual('missing' in column ? ['a'] : undefined)
  })

  it('gives nodes one column for all masks of a list, and the padding of the labels', () => {
    const inputs = [
      { name: 'mask', maskOf: 'ids' },
      { name: 'ids', columns: [{ name: 'tokens', padding: { size: 3, value: 1, tooLong: 'Cut' } }] },
      { name: 'again', maskOf: 'ids' },
    ]
    const outputs = [{ column: 'tags', ignore: [-100], padding: { size: 2 } }]
    const config = getModelDataConfig(parse({ inputs, outputs }))
    expect(config.inputs?.map(({ columns }) => columns)).toEqual([['mask'], ['tokens'], ['mask']])
    expect(config.padding).toEqual({
      tokens: { size: 3, value: 1, mask: 'mask', cut: true },
      tags: { size: 2 },
    })
  })
})
