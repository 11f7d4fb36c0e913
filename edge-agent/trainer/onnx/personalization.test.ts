// Checks, for every objective and codec, that personalized parameters never appear in an update.
import { readFileSync } from 'node:fs'

import { afterAll, describe, expect, it } from 'vitest'

import { encodeUpdate, openUpdate } from '#federation/codecs/codec.ts'
import { listTypes } from '#training/choice.ts'
import { CODECS, UploadCodec } from '#federation/codecs/configuration.ts'
import { updateLayout } from '#federation/codecs/layout.ts'
import { decodeAll } from '#federation/codecs/reader.ts'
import { bytesSource } from '#federation/codecs/source.ts'
import {
  LocalTrainer,
  type Objective,
  type Personalization,
  compilePersonalized,
  readModel,
} from '#training/index.ts'
import { Random } from '#training/random.ts'

import { type LocalResult, type Trainers, trainLocally } from './local-training.ts'
import { getPersonalParameters, withLocalParameters } from './personalization.ts'

const file = new URL('../../../libraries/training/testdata/regression.onnx', import.meta.url)
const model = readModel(readFileSync(file))
const LOCAL: Personalization = { type: 'LocalParameters', names: ['2.*'] }
/** Offset of layer 2's first tensor among the model's 72 parameters. */
const FIRST_LOCAL = 50
const COUNT = 72
const OBJECTIVES: Objective[] = [
  { type: 'Plain' },
  { type: 'Proximal', mu: 0.5 },
  { type: 'Scaffold' },
  { type: 'FedDyn', alpha: 0.5 },
]

const open: LocalTrainer[] = []
afterAll(async () => {
  await Promise.all(open.map(async (trainer) => await trainer.close()))
})

async function trainersFor(personalization?: Personalization, objective: Objective = { type: 'Plain' }) {
  const configuration = {
    loss: { type: 'MeanSquaredError' as const },
    optimizer: { type: 'SGD' as const },
    objective,
    batchSize: 8,
  }
  const { shared, personal } = await compilePersonalized(model, configuration, personalization)
  const trainers: Trainers = {
    shared: await LocalTrainer.load(shared),
    personal: personal && (await LocalTrainer.load(personal)),
  }
  open.push(trainers.shared, ...(trainers.personal ? [trainers.personal] : []))
  return { trainers, initial: new Float32Array(shared.initialParameters.slice().buffer) }
}

const samples = (() => {
  const count = 24
  const x = new Float32Array(count * 4)
  const y = new Float32Array(count * 2)
  new Random(7).fillUniform(x)
  new Random(8).fillUniform(y)
  return { x, y, count }
})()
const request = { samples, epochs: 2, learningRate: 0.05, seed: 3 }

const local = (values: Float32Array): Float32Array => values.subarray(FIRST_LOCAL, COUNT)
const plus = (a: Float32Array, b: Float32Array): Float32Array => a.map((value, i) => value + (b[i] ?? 0))

async function twoRounds(trainers: Trainers, initial: Float32Array): Promise<LocalResult[]> {
  const first = await trainLocally(trainers, { ...request, parameters: initial, state: {} })
  const parameters = plus(initial, first.update)
  return [first, await trainLocally(trainers, { ...request, parameters, state: first.state })]
}

describe('local parameters', () => {
  it.each(OBJECTIVES)(
    'zeroes only the local parameters in the update and the state (objective: $type)',
    async (objective) => {
      const { trainers, initial } = await trainersFor(LOCAL, objective)
      for (const { update, state } of await twoRounds(trainers, initial)) {
        expect([...local(update)]).toEqual(new Array(COUNT - FIRST_LOCAL).fill(0))
        expect(update.subarray(0, FIRST_LOCAL).every((value) => value !== 0)).toBe(true)
        const vectors = [update.subarray(COUNT), state['clientControl'], state['dynamicGradient']]
        for (const vector of vectors.filter((values) => values?.length)) {
          expect(local(vector!).every((value) => value === 0)).toBe(true)
          expect(vector!.some((value) => value !== 0)).toBe(true)
        }
      }
    },
  )

  it('continues training local parameters from their values in the previous round', async () => {
    const { trainers, initial } = await trainersFor(LOCAL)
    const [first, second] = await twoRounds(trainers, initial)
    const { trainers: plain } = await trainersFor()
    const whole = await plain.shared.trainEpochs({ ...request, parameters: initial })
    expect(first?.state['localParameters']).toEqual(local(whole.parameters))
    const start = plus(initial, first!.update)
    start.set(local(whole.parameters), FIRST_LOCAL)
    const again = await plain.shared.trainEpochs({ ...request, parameters: start })
    expect(second?.state['localParameters']).toEqual(local(again.parameters))
    expect(second?.loss).toBe(again.loss)
  })

  it('evaluates with local and global parameters combined', async () => {
    const { trainers, initial } = await trainersFor(LOCAL)
    const { manifest } = trainers.shared
    const [first] = await twoRounds(trainers, initial)
    const global = plus(initial, first!.update)
    const own = getPersonalParameters(manifest, global, first!.state)
    expect(own.subarray(0, FIRST_LOCAL)).toEqual(global.subarray(0, FIRST_LOCAL))
    expect(local(own)).toEqual(first?.state['localParameters'])
    expect(local(own)).not.toEqual(local(global))
    expect(getPersonalParameters(manifest, global, {})).toEqual(global)
  })

  it('rejects stored local parameters of the wrong length', async () => {
    const { trainers, initial } = await trainersFor(LOCAL)
    const state = { localParameters: new Float32Array(3) }
    expect(() => withLocalParameters(trainers.shared.manifest, initial, state)).toThrow(
      '3 local parameter values; the graphs have 22',
    )
  })

  it.each(listTypes(CODECS))(
    'keeps local parameters exactly zero after encoding and decoding with %s',
    async (type) => {
      const fraction = type === 'TopK' || type === 'SparseTernary' ? { fraction: 0.5 } : {}
      const codec = UploadCodec.parse({ type, ...fraction })
      // Make most parameters local, so that a sparse codec has to keep some of the zeros.
      const most: Personalization = { type: 'LocalParameters', names: ['0.*'] }
      const { trainers, initial } = await trainersFor(most, { type: 'Scaffold' })
      const { manifest } = trainers.shared
      const layout = updateLayout(manifest.parameters, [manifest.trainableCount])
      for (const { update } of await twoRounds(trainers, initial)) {
        const bytes = encodeUpdate(update, layout, codec, 12_345)
        const decoded = await decodeAll(await openUpdate(bytesSource(bytes), layout, codec))
        for (const part of [decoded, decoded.subarray(COUNT)]) {
          expect(part.subarray(0, FIRST_LOCAL).every((value) => value === 0)).toBe(true)
          expect(local(part).some((value) => value !== 0)).toBe(true)
        }
      }
    },
  )
})

describe("Ditto's personal model", () => {
  const ditto: Personalization = { type: 'Ditto', lambda: 0.5 }

  it.each(OBJECTIVES)('does not affect the shared update (objective: $type)', async (objective) => {
    const { trainers, initial } = await trainersFor(ditto, objective)
    const { trainers: without } = await trainersFor(undefined, objective)
    const got = await twoRounds(trainers, initial)
    const wanted = await twoRounds(without, initial)
    expect(got.map(({ update }) => update)).toEqual(wanted.map(({ update }) => update))
    expect(got.map(({ loss }) => loss)).toEqual(wanted.map(({ loss }) => loss))
  })

  it("starts from the global model and is regularized toward each round's global parameters", async () => {
    const { trainers, initial } = await trainersFor(ditto)
    const [first, second] = await twoRounds(trainers, initial)
    const { trainers: byHand } = await trainersFor(undefined, { type: 'Proximal', mu: 0.5 })
    const once = await byHand.shared.trainEpochs({
      ...request,
      parameters: initial,
      constants: { reference: initial },
    })
    expect(first?.state['personalModel']).toEqual(once.parameters)
    const twice = await byHand.shared.trainEpochs({
      ...request,
      parameters: once.parameters,
      constants: { reference: plus(initial, first!.update) },
    })
    expect(second?.state['personalModel']).toEqual(twice.parameters)
  })

  it('is used for evaluation', async () => {
    const { trainers, initial } = await trainersFor(ditto)
    const [first] = await twoRounds(trainers, initial)
    const own = getPersonalParameters(trainers.shared.manifest, initial, first!.state)
    expect(own).toEqual(first?.state['personalModel'])
  })
})
