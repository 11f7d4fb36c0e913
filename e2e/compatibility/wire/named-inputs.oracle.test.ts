// Gives a model with several named inputs to the readers of 0.3.0. newer-features.ts covers the releases before it.
import { expect, it } from 'vitest'

import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { serializeDataSpec } from '#operator/edge-model/data-spec.ts'
import { getModelDataConfig } from '#operator/federated-round/training-pod/dataset-config.ts'
import type * as Description from '#training/data/data-description.ts'
import { prepareForServing } from '#training/data/data.ts'

import { MODELS } from '../behaviour/corpus/models.ts'
import { observeDataFile } from '../behaviour/observe/data.ts'
import { importFrom, WITH_PRIVACY } from '../release.ts'
import { describeRelease } from '../testing/describe-release.ts'

const x = { name: 'x', columns: [{ name: 'a', size: 4 }] }
const toSpec = (...inputs: object[]) =>
  EdgeModelSpec.parse({ source: { storageUri: 'configmap://model/model.onnx' }, inputs })
const SEVERAL = toSpec(x, { name: 'spare', columns: [{ name: 'b' }] })

describeRelease('named inputs with programs of release', WITH_PRIVACY, (released) => {
  it('has pods that reject the data set of several inputs', async () => {
    const outcome = await observeDataFile(released(), {
      content: 'a,b,label\n1,2,3\n',
      settings: getModelDataConfig(SEVERAL),
    })
    expect(outcome).toMatchObject({ accepted: false, why: expect.stringContaining('"inputs"') as unknown })
  })

  // Agents and `serve` read the description when they load a version.
  it('rejects the description of several inputs, and reads that of a single one', async () => {
    const { descriptionIn } = await importFrom<typeof Description>(
      released(),
      'libraries/training/data/data-description.ts',
    )
    const describe = (model: string, spec: EdgeModelSpec) =>
      descriptionIn(prepareForServing(MODELS[model]?.onnx ?? new Uint8Array(), serializeDataSpec(spec)))
    expect(() => describe('unused-input', SEVERAL)).toThrow('format version 2 was written by a newer release')
    expect(describe('dense', toSpec(x))).toEqual({ columns: x.columns })
  })
})
