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

/** Simulates a process start. */
async function start(
  work: (job: TrainJob | EvaluateJob) => Promise<typeof answer>,
  changes: Partial<Circumstances> = {},
): Promise<JournaledTrainer> {
  const trainer: Trainer = {
    train: work,
    evaluate: work,
    survey: () => Promise.reject(new Error('unexpected survey')),
    close: async () => Promise.resolve(),
  }
  const journal = await Journal.open(folder, () => 0)
  return new JournaledTrainer(trainer, journal, { ...CIRCUMSTANCES, ...changes })
}

/** Simulates a crash during training by leaving its journal entry open. */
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

describe('training that crashes the process', () => {
  it('rejects training after two crashes in any rounds, and names the remedy', async () => {
    await dieInRound(1)
    await dieInRound(2)
    const trainer = await start(works)
    await expect(trainer.train(jobOf(3), () => undefined, SIGNAL)).rejects.toMatchObject({
      reason: 'TrainerKilled',
      message:
        "training crashed this pod's process 2 times and will not be retried. It probably needs more than the container's " +
        'limit of 512 MiB: raise spec.template.resources.limits.memory, then delete the pod',
    })
  })

  it('still runs evaluations and training with other graphs', async () => {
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
  ])('retries after a change to %j', async (changes) => {
    await dieInRound(1)
    await dieInRound(2)
    const trainer = await start(works, changes)
    expect(await trainer.train(jobOf(3), () => undefined, SIGNAL)).toBe(answer)
  })
})

describe('jobs that may use a GPU', () => {
  const job = { ...jobOf(1), graphs: { ...jobOf(1).graphs, gpuStep: '/work/blobs/g' } }

  /** Returns the `gpuFailure` of each job over two rounds. @param failure thrown by every job that may use the GPU */
  async function told(failure?: Error): Promise<(string | undefined)[]> {
    const failures: (string | undefined)[] = []
    const trainer = await start(async ({ gpuFailure }) => {
      failures.push(gpuFailure)
      return failure && gpuFailure === undefined ? Promise.reject(failure) : answer
    })
    for (const round of [1, 2]) await trainer.train({ ...job, round }, () => undefined, SIGNAL)
    return failures
  }

  it('falls back to the CPU when the GPU fails in a round', async () => {
    const why = 'the GPU failed in a round: device lost'
    expect(await told(new TrainingFailure('GraphsUnusable', 'device lost'))).toEqual([undefined, why, why])
  })

  it('falls back to the CPU after two crashes', async () => {
    await dieInRound(1, job)
    await dieInRound(2, job)
    const why: unknown = expect.stringContaining("crashed the pod's process twice")
    expect(await told()).toEqual([why, why])
  })

  it('does not treat a data set error as a GPU failure', async () => {
    const failure = new TrainingFailure('DatasetMismatch', 'no rows')
    await expect(told(failure)).rejects.toBe(failure)
  })
})
