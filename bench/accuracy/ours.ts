/* Tributary's side of the accuracy benchmark. Trains each participant and merges their updates. */
import { roundSeed } from '#edge-agent/trainer/participant/seed.ts'
import { compileTraining, LocalTrainer, readModel } from '#training/index.ts'

import { selectRows } from '../digits.ts'
import { subtract, type LocalUpdate, mergeInMemory } from '../merging.ts'
import { convolutionalNetwork, twoLayerNetwork } from '../models.ts'
import { CLIENTS, type Job, type Setting } from './job.ts'

const EVALUATION_BATCH = 200

interface OpenModel {
  readonly trainer: LocalTrainer
  /** Initial parameters, in layer order. */
  readonly parameters: Float32Array
}

export async function openModel({ model, batchSize }: Setting, seed: number): Promise<OpenModel> {
  const file = model === '2NN' ? twoLayerNetwork(seed) : convolutionalNetwork(seed)
  const compiled = await compileTraining(readModel(file), {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD' },
    batchSize,
    evaluationBatchSize: EVALUATION_BATCH,
  })
  const parameters = new Float32Array(Uint8Array.from(compiled.initialParameters).buffer)
  return { trainer: await LocalTrainer.load(compiled), parameters }
}

/** Returns the test accuracy after each round. */
export async function runOurs({ trainer, parameters: initial }: OpenModel, job: Job): Promise<number[]> {
  const { setting, seed, digits, participants } = job
  const clients = Array.from({ length: CLIENTS }, (_, client) =>
    selectRows(digits, digits.clients[client] ?? []),
  )
  const test = selectRows(digits, digits.test)
  let parameters = initial
  const accuracies: number[] = []
  for (const [index, chosen] of participants.entries()) {
    const updates: LocalUpdate[] = []
    for (const client of chosen) {
      const samples = clients[client]
      if (!samples) throw new Error(`unreachable: there is no client ${client}`)
      const { epochs, learningRate } = setting
      const participant = `client-${String(client).padStart(3, '0')}`
      const clientSeed = roundSeed(seed, index + 1, participant)
      const trained = await trainer.trainEpochs({
        parameters,
        samples,
        epochs,
        learningRate,
        seed: clientSeed,
      })
      const difference = subtract(trained.parameters, parameters)
      updates.push({ participant, samples: samples.count, difference })
    }
    parameters = await mergeInMemory({ type: 'FedAvg' }, parameters, updates)
    accuracies.push((await trainer.evaluate({ parameters, samples: test })).metrics.accuracy ?? NaN)
  }
  return accuracies
}
