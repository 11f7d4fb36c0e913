import { pino } from 'pino'
import { beforeEach, describe, expect, it } from 'vitest'

import type { Assignment, ParticipantMessage } from '#federation/wire/generated/tributary.ts'

import type { Work } from './assignments.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { Participant } from './participant.ts'

interface Job {
  readonly work: Work
  readonly signal: AbortSignal
  readonly end: (message?: ParticipantMessage) => void
  readonly fail: (error: Error) => void
}

let jobs: Job[]
let sent: ParticipantMessage[]
let participant: Participant

beforeEach(() => {
  jobs = []
  sent = []
  participant = new Participant(
    async (work, _key, signal) =>
      await new Promise((resolve, reject) => {
        const job = { work, signal, end: resolve, fail: reject }
        jobs.push(job)
        signal.addEventListener('abort', () => {
          reject(signal.reason as Error)
        })
      }),
    pino({ level: 'silent' }),
  )
  participant.attachStream((message) => sent.push(message))
})

function train(round: number, deadlineUnixMs = 0): Assignment {
  const value = {
    round,
    graphs: undefined,
    parameters: undefined,
    training: undefined,
    deadlineUnixMs,
    serverControl: undefined,
    measureInitialLoss: false,
    transfer: '{}',
    deltas: [],
  }
  return { kind: { $case: 'train', value } }
}

function evaluate(round: number): Assignment {
  const value = {
    round,
    graphs: undefined,
    parameters: undefined,
    training: undefined,
    deadlineUnixMs: 0,
    deltas: [],
  }
  return { kind: { $case: 'evaluate', value } }
}

const idle: Assignment = { kind: { $case: 'idle', value: { reason: 'RoundDone' } } }
const result: ParticipantMessage = {
  kind: { $case: 'evaluation', value: { round: 1, parametersDigest: 'd', samples: 2, metrics: {} } },
}

/** Flushes pending microtasks. */
async function settle(): Promise<void> {
  for (let i = 0; i < 20; i++) await Promise.resolve()
}

async function assign(...assignments: Assignment[]): Promise<void> {
  for (const assignment of assignments) participant.receive(assignment)
  await settle()
}

describe('Participant', () => {
  it('starts a repeated assignment only once', async () => {
    await assign(train(1), train(1))
    await assign(train(1))
    expect(jobs).toHaveLength(1)
  })

  it('reports the round that it is training', async () => {
    expect(participant.trainingRound).toBeUndefined()
    await assign(train(3))
    expect(participant.trainingRound).toBe(3)
    await assign(evaluate(3))
    expect(participant.trainingRound).toBeUndefined()
    await assign(train(4))
    jobs.at(-1)?.end()
    await settle()
    expect(participant.trainingRound).toBeUndefined()
  })

  it('cancels a superseded round without sending a reply', async () => {
    await assign(train(1))
    await assign(train(2))
    expect(jobs.map(({ signal }) => signal.aborted)).toEqual([true, false])
    expect(sent).toEqual([])
  })

  it('never starts a round that is superseded while queued', async () => {
    await assign(train(1), train(2), train(3))
    expect(jobs.map(({ work }) => work.value.round)).toEqual([3])
  })

  it('waits for a canceled job to stop before starting the next', async () => {
    const order: string[] = []
    const { promise, resolve } = Promise.withResolvers<undefined>()
    const slow = new Participant(
      async ({ value: { round } }) => {
        order.push(`begin ${round}`)
        if (round === 1) await promise
        order.push(`end ${round}`)
        return undefined
      },
      pino({ level: 'silent' }),
    )
    slow.receive(train(1))
    await settle()
    slow.receive(train(2))
    await settle()
    expect(order).toEqual(['begin 1'])
    resolve(undefined)
    await settle()
    expect(order).toEqual(['begin 1', 'end 1', 'begin 2', 'end 2'])
  })

  it('cancels the running job when it receives an idle assignment', async () => {
    await assign(train(1))
    await assign(idle)
    expect(jobs[0]?.signal.aborted).toBe(true)
  })

  it('resends a cached evaluation when a new stream repeats the assignment', async () => {
    await assign(evaluate(1))
    jobs[0]?.end(result)
    await settle()
    const later: ParticipantMessage[] = []
    participant.attachStream((message) => later.push(message))
    await assign(evaluate(1))
    expect(sent).toEqual([result])
    expect(later).toEqual([result])
    expect(jobs).toHaveLength(1)
  })

  it('reports a failure, and retries the work in the next attempt at the round', async () => {
    await assign(train(1, 1000))
    jobs[0]?.fail(new TrainingFailure('DatasetMismatch', 'two columns too few'))
    await settle()
    const failure = { round: 1, reason: 'DatasetMismatch', message: 'two columns too few' }
    expect(sent).toEqual([{ kind: { $case: 'failure', value: failure } }])
    await assign(train(1, 2000))
    expect(jobs).toHaveLength(2)
  })

  it.each([
    {
      name: 'a full disk',
      error: Object.assign(new Error('no space'), { code: 'ENOSPC' }),
      want: 'DiskUnusable',
    },
    { name: 'an unexpected error', error: new Error('unforeseen'), want: 'InternalError' },
  ])('reports the right failure reason for $name: $want', async ({ error, want }) => {
    await assign(train(1))
    jobs[0]?.fail(error)
    await settle()
    expect(sent).toMatchObject([{ kind: { value: { reason: want, message: error.message } } }])
  })

  it("finishes with the hub's reason", async () => {
    await assign(train(1))
    await assign({ kind: { $case: 'finished', value: { reason: 'Completed' } } })
    expect(await participant.finished).toBe('Completed')
    expect(jobs[0]?.signal.aborted).toBe(true)
  })
})
