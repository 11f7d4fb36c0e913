import { expect, it } from 'vitest'

import { compileTraining } from '../../compiler/compile.ts'
import { withDivergenceNote } from '../../onnx/divergence-note.ts'
import { readModel } from '../../onnx/read.ts'
import { MLP, modelBytes, someNumbers } from '../../testdata/models.ts'
import type { TrainingArtifacts } from '../engine.ts'
import { LocalTrainer } from '../local-trainer.ts'
import { GraphSlot, MIN_RELOADED_BYTES } from './graph-slot.ts'

it.each([
  { size: 'large', padding: MIN_RELOADED_BYTES, reads: ['step', 'evaluation', 'step'] },
  { size: 'small', padding: 0, reads: [] },
])('reads $size graphs as $reads, and trains to the same bits', async ({ padding, reads }) => {
  const configuration = {
    loss: { type: 'MeanSquaredError' },
    optimizer: { type: 'Adam' },
    batchSize: 2,
  } as const
  const compiled = await compileTraining(readModel(modelBytes(MLP)), configuration)
  const samples = { x: Float32Array.from(someNumbers(15)), y: Float32Array.from(someNumbers(10)), count: 5 }
  const run = async (artifacts: TrainingArtifacts) => {
    const trainer = await LocalTrainer.load(artifacts)
    const start = new Float32Array(compiled.initialParameters.buffer)
    const request = { parameters: start, samples, epochs: 2, learningRate: 0.1, seed: 1 }
    const { parameters } = await trainer.trainEpochs(request)
    const results = [
      await trainer.evaluate({ parameters, samples }),
      await trainer.trainEpochs({ ...request, parameters }),
    ]
    await trainer.close()
    return results
  }
  const seen: string[] = []
  const toReader = (name: string, file: Uint8Array) => async () => {
    seen.push(name)
    return await Promise.resolve(file)
  }
  const pad = (file: Uint8Array) => withDivergenceNote(file, ' '.repeat(padding))
  const { trainingStep, evaluation } = compiled
  const reloading = {
    slot: new GraphSlot(),
    trainingStep: toReader('step', trainingStep),
    evaluation: toReader('evaluation', evaluation),
  }
  const padded = { ...compiled, trainingStep: pad(trainingStep), evaluation: pad(evaluation), reloading }
  expect(await run(padded)).toEqual(await run(compiled))
  expect(seen).toEqual(reads)
})

it('releases a graph before it loads another', async () => {
  const slot = new GraphSlot()
  const events = [] as string[]
  const toLoader = (name: string) => async () => {
    events.push(`load ${name}`)
    const release = async () => {
      events.push(`release ${name}`)
      await Promise.resolve()
    }
    return await Promise.resolve({ run: async () => await Promise.resolve({}), release })
  }
  const first = toLoader('first')
  const second = toLoader('second')
  for (const load of [first, first, second]) await slot.take(load)
  await slot.release()
  expect(events).toEqual(['load first', 'release first', 'load second', 'release second'])
})
