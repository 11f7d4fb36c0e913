import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { Journal } from '#federation/process/journal.ts'

import { TrainingFailure } from './failures.ts'
import type { EvaluateAnswer, EvaluateJob, TrainAnswer, TrainJob, Trainer } from './jobs.ts'
import { type Circumstances, JournaledTrainer } from './journaled-trainer.ts'

const CIRCUMSTANCES: Circumstances = {
  memoryBytes: 512 * 1024 * 1024,
  dataset: '{"path":"/data/rows.csv"}',
  softwareVersion: '1.2.3',
  pod: 'a',
}
const SIGNAL = new AbortController().signal
const answer = { samples: 3 } as TrainAnswer & EvaluateAnswer

function jobOf(round: number, step = 'step'): TrainJob {
  const graphs = {
    manifest: '/work/blobs/m',
    trainingStep: `/work/blobs/${step}`,
    evaluation: '/work/blobs/e',
  }
  return { kind: 'train', graphs, parameters: `/work/blobs/${round}` } as TrainJob
}

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'journaled-'))
})
afterEach(async () => {
  await rm(folder, { recursive: true })
})

/** As a process that starts. */
async function start(
  work: (job: TrainJob | EvaluateJob) => Promise<typeof answer>,
  changes: Partial<Circumstances> = {},
): Promise<JournaledTrainer> {
  const trainer: Trainer = {
    train: work,
    evaluate: work,
    survey: () => Promise.reject(new Error('nobody asks for it')),
    close: async () => Promise.resolve(),
  }
  const journal = await Journal.open(folder, () => 0)
  return new JournaledTrainer(trainer, journal, { ...CIRCUMSTANCES, ...changes })
}

/** The process is gone once the training has begun. */
async function dieInRound(round: number, job = jobOf(round)): Promise<void> {
  const begun = Promise.withResolvers<undefined>()
  const trainer = await start(async () => {
    begun.resolve(undefined)
    return await new Promise(() => undefined)
  })
  trainer.train(job, () => undefined, SIGNAL).catch(begun.reject)
  await begun.promise
}

const works = async () => Promise.resolve(answer)

describe('training that ends the process', () => {
  it('is refused after two times, whatever the round, and the message says what to change', async () => {
    await dieInRound(1)
    await dieInRound(2)
    const trainer = await start(works)
    await expect(trainer.train(jobOf(3), () => undefined, SIGNAL)).rejects.toMatchObject({
      reason: 'TrainerKilled',
      message:
        "training has ended this pod's process 2 times and is not tried again. It probably needs more than the 512 MiB " +
        'that the container may use: raise spec.template.resources.limits.memory, then delete the pod',
    })
  })

  it('leaves evaluation and other training as they are', async () => {
    await dieInRound(1)
    await dieInRound(2)
    const trainer = await start(works)
    const job = { ...jobOf(3), kind: 'evaluate' } as unknown as EvaluateJob
    expect(await trainer.evaluate(job, SIGNAL)).toBe(answer)
    expect(await trainer.train(jobOf(3, 'smaller'), () => undefined, SIGNAL)).toBe(answer)
  })

  it.each<Partial<Circumstances>>([
    { memoryBytes: 2 ** 30 },
    { dataset: '{"path":"/data/fewer.csv"}' },
    { softwareVersion: '1.2.4' },
    { pod: 'b' },
  ])('is tried again with %j', async (changes) => {
    await dieInRound(1)
    await dieInRound(2)
    const trainer = await start(works, changes)
    expect(await trainer.train(jobOf(3), () => undefined, SIGNAL)).toBe(answer)
  })
})

describe('work that may use a GPU', () => {
  const job = { ...jobOf(1), graphs: { ...jobOf(1).graphs, gpuStep: '/work/blobs/g' } }

  /** What the trainer is told of the GPU in two rounds. @param failure of each job that may use it */
  async function told(failure?: Error): Promise<(string | undefined)[]> {
    const failures: (string | undefined)[] = []
    const trainer = await start(async ({ gpuFailure }) => {
      failures.push(gpuFailure)
      return failure && gpuFailure === undefined ? Promise.reject(failure) : answer
    })
    for (const round of [1, 2]) await trainer.train({ ...job, round }, () => undefined, SIGNAL)
    return failures
  }

  it('goes on without it when it fails in a round', async () => {
    const why = 'the GPU failed in a round: device lost'
    expect(await told(new TrainingFailure('GraphsUnusable', 'device lost'))).toEqual([undefined, why, why])
  })

  it('goes on without it when the process has ended twice', async () => {
    await dieInRound(1, job)
    await dieInRound(2, job)
    const why: unknown = expect.stringContaining("has ended the pod's process twice")
    expect(await told()).toEqual([why, why])
  })

  it('does not blame it for the data', async () => {
    const failure = new TrainingFailure('DatasetMismatch', 'no rows')
    await expect(told(failure)).rejects.toBe(failure)
  })
})
