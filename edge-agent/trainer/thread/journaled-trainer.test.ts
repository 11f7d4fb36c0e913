import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { CrashJournal } from '#util/process/crash-journal.ts'

import { TrainingFailure } from '#federation/wire/training-failures.ts'
import type { EvaluateJobResult, EvaluateJob, TrainJobResult, TrainJob, Trainer } from '../jobs.ts'
import { type Fingerprint, JournaledTrainer } from './journaled-trainer.ts'

const FINGERPRINT: Fingerprint = {
  memoryBytes: 512 * 1024 * 1024,
  dataset: '{"path":"/data/rows.csv"}',
  softwareVersion: '1.2.3',
  pod: 'a',
}
const SIGNAL = new AbortController().signal
const answer = { samples: 3 } as TrainJobResult & EvaluateJobResult

function createJob(round: number, step = 'step'): TrainJob {
  const graphs = {
    manifest: 'blobs/m',
    trainingStep: `blobs/${step}`,
    evaluation: 'blobs/e',
  }
  return { kind: 'train', graphs, parameters: `blobs/${round}` } as TrainJob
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
  changes: Partial<Fingerprint> = {},
): Promise<JournaledTrainer> {
  const trainer: Trainer = {
    train: work,
    evaluate: work,
    survey: work as never,
    computeStatistics: work as never,
    close: async () => Promise.resolve(),
  }
  const journal = await CrashJournal.open(folder, () => 0)
  return new JournaledTrainer(trainer, journal, { ...FINGERPRINT, ...changes })
}

/** Simulates a crash during training by leaving its journal entry open. */
async function crashInRound(round: number, job = createJob(round)): Promise<void> {
  const begun = Promise.withResolvers<undefined>()
  const trainer = await start(async () => {
    begun.resolve(undefined)
    return await new Promise(() => undefined)
  })
  trainer.train(job, () => undefined, SIGNAL).catch(begun.reject)
  await begun.promise
}

const succeed = async () => Promise.resolve(answer)

describe('training that crashes the process', () => {
  it('is rejected with a suggested fix after two crashes, even if they occurred in different rounds', async () => {
    await crashInRound(1)
    await crashInRound(2)
    const trainer = await start(succeed)
    await expect(trainer.train(createJob(3), () => undefined, SIGNAL)).rejects.toMatchObject({
      reason: 'TrainerKilled',
      message:
        "training crashed this pod's process 2 times and will not be retried. It probably needs more than the container's " +
        'limit of 512 MiB: raise spec.template.resources.limits.memory, then delete the pod',
    })
  })

  it('does not block evaluations, and does not block training with other graphs', async () => {
    await crashInRound(1)
    await crashInRound(2)
    const trainer = await start(succeed)
    const job = { ...createJob(3), kind: 'evaluate' } as unknown as EvaluateJob
    expect(await trainer.evaluate(job, SIGNAL)).toBe(answer)
    expect(await trainer.train(createJob(3, 'smaller'), () => undefined, SIGNAL)).toBe(answer)
  })

  it.each<Partial<Fingerprint>>([
    { memoryBytes: 2 ** 30 },
    { dataset: '{"path":"/data/fewer.csv"}' },
    { softwareVersion: '1.2.4' },
    { pod: 'b' },
  ])('is retried after a change to %j', async (changes) => {
    await crashInRound(1)
    await crashInRound(2)
    const trainer = await start(succeed, changes)
    expect(await trainer.train(createJob(3), () => undefined, SIGNAL)).toBe(answer)
  })
})

it.each([
  ['survey', 'survey'],
  ['statistics', 'computeStatistics'],
] as const)('abandons a %s job whose table has crashed the process twice', async (kind, method) => {
  const run = async (work: typeof succeed) => await (await start(work))[method]({ kind } as never, SIGNAL)
  for (let crash = 0; crash < 2; crash++) {
    const begun = Promise.withResolvers<undefined>()
    run(async () => await new Promise(() => begun.resolve(undefined))).catch(begun.reject)
    await begun.promise
  }
  await expect(run(succeed)).rejects.toThrow("reading the data crashed this pod's process 2 times")
})

describe('jobs that may use a GPU', () => {
  const job = { ...createJob(1), graphs: { ...createJob(1).graphs, gpuStep: 'blobs/g' } }

  /** Returns each job's `gpuFailure` over two rounds. Every job that may use the GPU throws `failure`. */
  async function collectGpuFailures(failure?: Error): Promise<(string | undefined)[]> {
    const failures: (string | undefined)[] = []
    const trainer = await start(async ({ gpuFailure }) => {
      failures.push(gpuFailure)
      return failure && gpuFailure === undefined ? Promise.reject(failure) : answer
    })
    for (const round of [1, 2]) await trainer.train({ ...job, round }, () => undefined, SIGNAL)
    return failures
  }

  it('falls back to the CPU when the GPU fails in a round', async () => {
    const reason = 'the GPU failed in a round: device lost'
    expect(await collectGpuFailures(new TrainingFailure('GraphsUnusable', 'device lost'))).toEqual([
      undefined,
      reason,
      reason,
    ])
  })

  it('falls back to the CPU after two crashes', async () => {
    await crashInRound(1, job)
    await crashInRound(2, job)
    const reason: unknown = expect.stringContaining("crashed the pod's process twice")
    expect(await collectGpuFailures()).toEqual([reason, reason])
  })

  it('does not treat a data set error as a GPU failure', async () => {
    const failure = new TrainingFailure('DatasetMismatch', 'no rows')
    await expect(collectGpuFailures(failure)).rejects.toBe(failure)
  })
})
