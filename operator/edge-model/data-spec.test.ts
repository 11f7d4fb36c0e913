import { expect, it } from 'vitest'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { serializeDataSpec } from './data-spec.ts'

const source = { storageUri: 'configmap://model/model.onnx' }

it.each([
  { what: 'nothing', spec: {}, data: '' },
  {
    what: 'column names',
    spec: { inputs: [{ columns: [{ name: 'b' }, { name: 'a', scale: {}, missing: {} }] }] },
    data: '{"columns":[{"name":"b"},{"name":"a"}]}',
  },
  {
    what: 'scales and substitutes for missing values',
    spec: {
      inputs: [
        {
          columns: [
            { name: 'a', scale: { type: 'Fixed', fixed: { center: 20, width: 5 } } },
            { name: 'b', missing: { type: 'Fixed', fixed: { value: 7 } } },
          ],
        },
      ],
    },
    data: '{"columns":[{"name":"a","center":20,"width":5},{"name":"b","optional":true,"substitute":7}]}',
  },
  {
    what: 'categories',
    spec: {
      inputs: [{ columns: [{ name: 'a', categories: ['N', 'E'], missing: { type: 'NoCategory' } }] }],
    },
    data: '{"columns":[{"name":"a","categories":["N","E"],"optional":true}]}',
  },
  {
    what: 'a window of several rows',
    spec: {
      inputs: [
        {
          columns: [{ name: 'a', scale: { type: 'Fixed', fixed: { width: 5 } } }, { name: 'b' }],
          window: { rows: 2, order: 'ColumnsFirst' },
        },
      ],
      outputs: [{ column: 'a', ahead: 3 }],
    },
    data: '{"columns":[{"name":"a","center":0,"width":5},{"name":"b"}],"window":{"rows":2,"order":"ColumnsFirst"}}',
  },
  {
    what: 'classes',
    spec: { outputs: [{ classes: ['free', 'jammed'] }] },
    data: '{"classes":["free","jammed"]}',
  },
  {
    what: 'a scaled forecast',
    spec: { outputs: [{ column: 'a', ahead: 1, steps: 24, scale: { type: 'Standard' } }] },
    data: '{"steps":24,"labelScale":{"learnt":true}}',
  },
  {
    what: 'a fixed label scale and ignored values',
    spec: { outputs: [{ scale: { type: 'Fixed', fixed: { width: 5 } }, ignore: [255, -100] }] },
    data: '{"labelScale":{"center":0,"width":5},"ignore":[-100,255]}',
  },
  {
    what: 'an autoencoder of an array',
    spec: { inputs: [{ columns: [{ name: 'a', size: 8 }] }], outputs: [{ reconstruct: true }] },
    data: '{"columns":[{"name":"a","size":8}],"reconstruct":true}',
  },
])('serializes a spec to stable JSON (declared: $what)', ({ spec, data }) => {
  expect(serializeDataSpec(EdgeModelSpec.parse({ source, ...spec }))).toBe(data)
})
