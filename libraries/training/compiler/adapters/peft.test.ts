/* Compares against float64 results from PyTorch's PEFT (testdata/make_adapters.py). */
import { readFileSync } from 'node:fs'

import { expect, it } from 'vitest'

import { readConfiguration } from '../../configuration.ts'
import { compileTraining, LocalTrainer, publishModel, readModel } from '../../index.ts'
import { elementCount } from '../../manifest.ts'
import { type Golden, predictions, buildTrainRequest, maxAbsoluteError } from '../../testing/zoo.ts'

const read = (name: string): Buffer => readFileSync(new URL(`../../testdata/${name}`, import.meta.url))

it('adapters match the losses and final predictions of PEFT, given equal initial values', async () => {
  const configuration = readConfiguration({
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD', momentum: 0.9 },
    batchSize: 6,
    adapters: {
      type: 'LoRA',
      rank: 2,
      alpha: 6,
      targets: ['mix.*', 'widen.*', 'hidden.*'],
      alsoTrain: ['head.*'],
    },
  })
  const golden = { ...(JSON.parse(read('adapters.jsonl').toString()) as Golden), configuration }
  const compiled = await compileTraining(readModel(read('adapters.onnx')), configuration)
  const request = buildTrainRequest(compiled, golden)
  for (const { offset, shape } of compiled.manifest.parameters.filter(({ name }) => name.endsWith('lora_A')))
    request.parameters.set(
      Array.from({ length: elementCount(shape) }, (_, at) => Math.sin(at + 1) / 2),
      offset,
    )
  const trainer = await LocalTrainer.load(compiled)
  const { epochLosses, parameters } = await trainer.trainEpochs(request)
  await trainer.close()
  const published = await publishModel(
    read('adapters.onnx'),
    compiled.manifest,
    new Uint8Array(parameters.buffer),
  )

  expect(compiled.manifest.trainableCount).toBe(golden.learning)
  expect(maxAbsoluteError(epochLosses, golden.losses)).toBeLessThan(1e-6)
  expect(maxAbsoluteError(await predictions(published, golden), golden.outputs)).toBeLessThan(2e-5)
})
