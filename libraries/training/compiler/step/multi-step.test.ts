/*
 * Running several steps per call must give bit-identical results to running one step per call. The tests cover various
 * step counts, partial calls, padding, Dropout, running statistics and all kinds of optimizer state.
 */
import { readFileSync } from 'node:fs'

import { describe, expect, it } from 'vitest'

import { compileTraining } from '../compile.ts'
import type { TrainingConfigurationInput } from '../../configuration.ts'
import { isFasterOnHost, stepsPerCall } from './cost.ts'
import type { TrainingManifest } from '../../manifest.ts'
import { readModel } from '../../onnx/read.ts'
import type { Progress, TrainResult } from '../../runtime/requests.ts'
import type { Samples } from '../../runtime/samples.ts'
import { LocalTrainer } from '../../runtime/local-trainer.ts'
import { someNumbers } from '../../testdata/models.ts'

const SOFTMAX = { type: 'SoftmaxCrossEntropy' } as const
const MOMENTUM = { type: 'SGD', momentum: 0.9 } as const
const ADAM = { type: 'Adam', weightDecay: 0.01 } as const

const CASES: { name: string; model: string; configuration: TrainingConfigurationInput }[] = [
  {
    name: 'an MLP with SGD',
    model: 'mlp',
    configuration: { loss: SOFTMAX, optimizer: { type: 'SGD' }, batchSize: 4 },
  },
  {
    name: 'an MLP with SGD and momentum',
    model: 'mlp',
    configuration: { loss: SOFTMAX, optimizer: MOMENTUM, batchSize: 4 },
  },
  {
    name: 'a regression model with Adam',
    model: 'regression',
    configuration: { loss: { type: 'Huber' }, optimizer: ADAM, batchSize: 4 },
  },
  {
    name: 'a CNN with BatchNormalization, Dropout and Adam',
    model: 'cnn',
    configuration: { loss: SOFTMAX, optimizer: ADAM, batchSize: 4 },
  },
]

describe('several steps per call', () => {
  it.each(CASES)('is bit-identical to one step per call: $name', async ({ model, configuration }) => {
    const want = await train(model, { ...configuration, stepsPerCall: 1 })
    for (const steps of [2, 3, 64]) {
      const got = await train(model, { ...configuration, stepsPerCall: steps })
      expect(got.result, `${steps} steps per call`).toEqual(want.result)
      expect(got.progress).toEqual(want.progress)
    }
    expect(want.result.steps).toBe(14)
    expect(want.progress.map(({ step }) => step)).toEqual(Array.from({ length: 14 }, (_, index) => index + 1))
  })

  it('honors an abort signal between calls', async () => {
    const controller = new AbortController()
    const seen: number[] = []
    const onProgress = ({ step }: Progress): void => {
      seen.push(step)
      if (step === 4) controller.abort(new Error('the round is over'))
    }
    const [first] = CASES
    if (!first) throw new Error('unreachable: there are cases')
    const configuration = { ...first.configuration, stepsPerCall: 3 }
    await expect(train('mlp', configuration, { onProgress, signal: controller.signal })).rejects.toThrow(
      'the round is over',
    )
    expect(seen).toEqual([1, 2, 3, 4, 5, 6])
  })
})

describe('stepsPerCall', () => {
  const table = [
    { name: 'is large if a step is cheap', microseconds: 50, elements: 10, want: 64 },
    { name: 'is limited by the time budget of a call', microseconds: 10_000, elements: 10, want: 25 },
    {
      name: 'is limited by the size of the per-step inputs',
      microseconds: 50,
      elements: 2 ** 18,
      want: 16,
    },
    { name: 'is 1 if a step is slow', microseconds: 40_000, elements: 10, want: 1 },
  ]
  it.each(table)('$name', ({ microseconds, elements, want }) => {
    expect(stepsPerCall(microseconds, elements)).toBe(want)
  })
})

it.each([
  { name: 'a large model with Adam', parameters: 1_700_000, keepsState: true, want: true },
  { name: 'a large model with plain SGD', parameters: 1_700_000, keepsState: false, want: false },
  { name: 'a small model with Adam', parameters: 200_000, keepsState: true, want: false },
])('isFasterOnHost($name) returns $want', ({ parameters, keepsState, want }) => {
  expect(isFasterOnHost(parameters, keepsState)).toBe(want)
})

interface Trained {
  result: TrainResult
  progress: Progress[]
}

async function train(
  model: string,
  configuration: TrainingConfigurationInput,
  options: { onProgress?: (progress: Progress) => void; signal?: AbortSignal } = {},
): Promise<Trained> {
  const bytes = readFileSync(new URL(`../../testdata/${model}.onnx`, import.meta.url))
  const compiled = await compileTraining(readModel(bytes), configuration)
  expect(compiled.manifest.stepsPerCall).toBe(configuration.stepsPerCall)
  const trainer = await LocalTrainer.load(compiled)
  const progress: Progress[] = []
  try {
    const result = await trainer.trainEpochs({
      parameters: new Float32Array(compiled.initialParameters.buffer),
      samples: samplesFor(compiled.manifest),
      epochs: 2,
      learningRate: 0.05,
      seed: 5,
      onProgress: (step) => progress.push(step),
      ...options,
    })
    return { result, progress }
  } finally {
    await trainer.close()
  }
}

/** 26 samples: six batches of 4, and one of 2. */
function samplesFor({ input, label }: TrainingManifest): Samples {
  const count = 26
  const size = (shape: readonly number[]): number =>
    shape.slice(1).reduce((product, each) => product * each, count)
  const { classes } = label
  const y =
    classes === undefined
      ? Float32Array.from(someNumbers(size(label.shape), 3))
      : Int32Array.from({ length: count }, (_, index) => index % classes)
  return { x: Float32Array.from(someNumbers(size(input.shape))), y, count }
}
