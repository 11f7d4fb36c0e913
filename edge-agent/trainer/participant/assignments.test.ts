import { describe, expect, it } from 'vitest'

import {
  type Assignment,
  HoldoutSplit,
  type ParticipantMessage,
  type TrainAssignment,
} from '#federation/wire/generated/tributary.ts'

import { type ParticipantState, type Work, decideReaction, workKey } from './assignments.ts'

const blob = (letter: string) => ({ digest: `sha256:${letter.repeat(64)}`, size: 1 })

function value(changes: Partial<TrainAssignment> = {}): TrainAssignment {
  return {
    round: 1,
    graphs: { manifest: blob('a'), trainingStep: blob('b'), evaluation: blob('c') },
    parameters: blob('d'),
    training: {
      epochs: 1,
      learningRate: 0.1,
      seed: 7,
      holdoutFraction: 0.2,
      holdoutSplit: HoldoutSplit.TAIL,
    },
    deadlineUnixMs: 1000,
    serverControl: undefined,
    measureInitialLoss: false,
    transfer: '{}',
    deltas: [],
    ...changes,
  }
}

const train = (changes: Partial<TrainAssignment> = {}): Work => ({ kind: 'train', value: value(changes) })
const evaluate = (changes: Partial<TrainAssignment> = {}): Work => ({
  kind: 'evaluate',
  value: value(changes),
})
const assigned = ({ kind, value: assignment }: Work): Assignment => ({
  kind: { $case: kind, value: assignment } as NonNullable<Assignment['kind']>,
})
const failed: ParticipantMessage = {
  kind: { $case: 'failure', value: { round: 1, reason: 'DatasetMismatch', message: '' } },
}
const answered = (work: Work, message?: ParticipantMessage) => ({
  answered: { key: workKey(work), deadlineUnixMs: work.value.deadlineUnixMs, ...(message && { message }) },
})

describe('decideReaction', () => {
  const cases: { name: string; situation: ParticipantState; assignment: Assignment; want: string }[] = [
    { name: 'starts the first assignment', situation: {}, assignment: assigned(train()), want: 'start' },
    {
      name: 'continues when the running assignment is repeated',
      situation: { running: workKey(train()) },
      assignment: assigned(train()),
      want: 'carryOn',
    },
    {
      name: 'continues when the running assignment gets a later deadline',
      situation: { running: workKey(train()) },
      assignment: assigned(train({ deadlineUnixMs: 9000 })),
      want: 'carryOn',
    },
    {
      name: 'replaces the running job with a newer round',
      situation: { running: workKey(train()) },
      assignment: assigned(train({ round: 2 })),
      want: 'start',
    },
    {
      name: 'replaces a running training with an evaluation',
      situation: { running: workKey(train()) },
      assignment: assigned(evaluate()),
      want: 'start',
    },
    {
      name: 'does not resend an accepted update in the same attempt',
      situation: answered(train()),
      assignment: assigned(train()),
      want: 'carryOn',
    },
    {
      name: 'repeats a failure report in the same attempt',
      situation: answered(train(), failed),
      assignment: assigned(train()),
      want: 'repeatAnswer',
    },
    {
      name: 'retries a failed job in a new attempt',
      situation: answered(train(), failed),
      assignment: assigned(train({ deadlineUnixMs: 9000 })),
      want: 'start',
    },
    {
      name: 'repeats the reply to an evaluation',
      situation: answered(evaluate(), failed),
      assignment: assigned(evaluate()),
      want: 'repeatAnswer',
    },
    {
      name: 'does not reuse the reply to a different assignment',
      situation: answered(train(), failed),
      assignment: assigned(train({ round: 2 })),
      want: 'start',
    },
    {
      name: 'reruns a completed assignment if another job is running',
      situation: { ...answered(train()), running: workKey(train({ round: 2 })) },
      assignment: assigned(train()),
      want: 'start',
    },
    {
      name: 'stops the running job on an idle assignment',
      situation: { running: workKey(train()) },
      assignment: { kind: { $case: 'idle', value: { reason: 'RoundDone' } } },
      want: 'stop',
    },
    ...['WaitingForRound', 'CompilingTraining', 'WaitingForController'].map((reason) => ({
      name: `continues while the parent has no round yet (${reason})`,
      situation: { running: workKey(train()) },
      assignment: { kind: { $case: 'idle', value: { reason } } } satisfies Assignment,
      want: 'carryOn',
    })),
    {
      name: 'continues when a new parent is introduced',
      situation: { running: workKey(train()) },
      assignment: {
        kind: {
          $case: 'parent',
          value: { tier: 'north', epoch: 1, address: '192.0.2.1:7443', certificate: '' },
        },
      },
      want: 'carryOn',
    },
    {
      name: 'finishes when the campaign has finished',
      situation: {},
      assignment: { kind: { $case: 'finished', value: { reason: 'Completed' } } },
      want: 'finish',
    },
    {
      name: 'stops the running job on an unknown assignment kind',
      situation: { running: workKey(train()) },
      assignment: { kind: undefined },
      want: 'stop',
    },
  ]
  it.each(cases)('$name', ({ situation, assignment, want }) => {
    expect(decideReaction(situation, assignment).kind).toBe(want)
  })
})

describe('workKey', () => {
  it.each([
    { name: 'round', changes: { round: 2 } },
    { name: 'parameters', changes: { parameters: blob('e') } },
    { name: 'graphs', changes: { graphs: { ...value().graphs!, trainingStep: blob('e') } } },
    { name: 'learning rate', changes: { training: { ...value().training!, learningRate: 0.2 } } },
    { name: 'seed', changes: { training: { ...value().training!, seed: 8 } } },
    { name: 'split', changes: { training: { ...value().training!, holdoutSplit: HoldoutSplit.RANDOM } } },
  ])('changes with the $name', ({ changes }) => {
    expect(workKey(train(changes))).not.toBe(workKey(train()))
  })

  it('does not depend on the deadline', () => {
    expect(workKey(train({ deadlineUnixMs: 5 }))).toBe(workKey(train()))
  })
})
