import { create, toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'
import { describe, expect, it } from 'vitest'
import { compileTraining } from '../compiler/compile.ts'
import { descriptionIn, withDescription } from './data-description.ts'
import { applyDataSettings } from './data.ts'
import { decodeModel, readModel } from '../onnx/read.ts'
import { publishModel } from '../onnx/publish.ts'
import { MLP, modelBytes } from '../testdata/models.ts'

const plain = modelBytes(MLP)
const data = {
  columns: [{ name: 'speed' }, { name: 'wind', optional: true }, { name: 'Temp °C' }],
  classes: ['free', 'jammed'],
}

describe('data description', () => {
  it('is appended to the file without changing the existing bytes', () => {
    const model = withDescription(plain, data)
    expect(descriptionIn(model)).toEqual(data)
    expect(Buffer.from(model).indexOf(plain)).toBe(0)
  })

  it('replaces an earlier description and preserves other metadata', () => {
    const others = create(ModelProtoSchema, { metadataProps: [{ key: 'author', value: 'me' }] })
    const model = Buffer.concat([plain, toBinary(ModelProtoSchema, others)])
    const twice = withDescription(withDescription(model, data), { classes: ['no', 'yes'] })
    expect(decodeModel(twice).metadataProps.map(({ key, value }) => [key, value])).toEqual([
      ['author', 'me'],
      ['tributary.data', '{"classes":["no","yes"]}'],
    ])
  })

  it('is preserved when trained parameters are published', async () => {
    const model = applyDataSettings(plain, JSON.stringify({ ...data, columns: data.columns.map(withWidth) }))
    const settings = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 4 } as const
    const { manifest, initialParameters } = await compileTraining(readModel(model), settings)
    expect(descriptionIn(await publishModel(model, manifest, initialParameters))).toEqual(data)
  })

  it("applies a column's scale to every row of a window", () => {
    const window = { rows: 3, order: 'RowsFirst' } as const
    const model = applyDataSettings(plain, JSON.stringify({ columns: [{ name: 'speed', width: 2 }], window }))
    expect(descriptionIn(model)).toEqual({ columns: [{ name: 'speed' }], window })
    const rows = ['speed[-2]', 'speed[-1]', 'speed[0]'].map((name) => ({ name, width: 2 }))
    expect(decodeModel(model).graph).toEqual(
      decodeModel(applyDataSettings(plain, JSON.stringify({ columns: rows }))).graph,
    )
  })

  it('reads format versions up to 2, and writes the version only for several inputs', () => {
    const marked = (formatVersion: number): Uint8Array => {
      const metadataProps = [{ key: 'tributary.data', value: JSON.stringify({ formatVersion, ...data }) }]
      return Buffer.concat([plain, toBinary(ModelProtoSchema, create(ModelProtoSchema, { metadataProps }))])
    }
    expect(descriptionIn(marked(1))).toEqual(data)
    expect(() => descriptionIn(marked(3))).toThrow(/tributary.data: format version 3 .* newer release/)
    expect(Buffer.from(withDescription(marked(1), data)).includes('formatVersion')).toBe(false)
    const named = { inputs: ['a', 'b'].map((name) => ({ name, columns: data.columns })) }
    expect(Buffer.from(withDescription(plain, named)).includes('"formatVersion":2')).toBe(true)
    expect(descriptionIn(withDescription(plain, named))).toEqual(named)
  })

  it.each(['no JSON', '{"columns": 3}'])('is ignored if the metadata value is %s', (value) => {
    const entry = create(ModelProtoSchema, { metadataProps: [{ key: 'tributary.data', value }] })
    expect(descriptionIn(Buffer.concat([plain, toBinary(ModelProtoSchema, entry)]))).toBeUndefined()
    expect(descriptionIn(plain)).toBeUndefined()
  })
})

const withWidth = (column: object) => ({ ...column, width: 2 })
