import { expect, it } from 'vitest'
import {
  DistributionService,
  type ParticipantMessage,
  ParticipationService,
} from '#federation/wire/generated/tributary.ts'
import { describeTopics } from '../disclosure/topics.ts'
import type { SiteWording } from '../disclosure/wording.ts'
import { ROWS_SPEC, anAssignment } from '../testing/assignments.ts'
import { toFacts } from '../testing/facts.ts'
import { checkUpload, filterIncoming, filterOutgoing } from './filter.ts'

const PARTICIPATE = ParticipationService.participate.path
const EVALUATION = { task: { type: 'Evaluation' }, rounds: undefined, training: undefined }
const RESULT = {
  round: 1,
  samples: 30,
  metrics: { loss: 0.5 },
  columns: 'digest',
  data: { rows: 99, samples: 99, skipped: {}, notes: [] },
  statistics: { values: { errors: { length: 1, indices: [], values: [7] } }, withheld: '' },
  initial: { samples: 30, metrics: { loss: 1 } },
}

function toWording(spec: object = {}, data: object = {}): SiteWording {
  const topics = [...describeTopics(toFacts(anAssignment(spec, { data }))).keys()]
  return { messages: 'Full', hidden: ['/srv/hiv', '/srv/hiv/a.csv'], topics }
}

const send = ($case: string, value: object, wording = toWording()) =>
  (filterOutgoing(PARTICIPATE, { kind: { $case, value } }, wording).message as ParticipantMessage).kind!.value

it.each([
  ['ReasonOnly', expect.stringContaining('withholds the details') as string],
  ['Full', '…: line 3 is short'],
] as const)('under %s, a failure says little enough', (messages, message) => {
  const failure = { round: 2, reason: 'DatasetUnreadable', message: '/srv/hiv/a.csv: line 3 is short' }
  expect(
    filterOutgoing(PARTICIPATE, { kind: { $case: 'failure', value: failure } }, { ...toWording(), messages }),
  ).toEqual({
    kind: 'failure',
    round: 2,
    message: { kind: { $case: 'failure', value: { ...failure, message } } },
  })
})

it.each([
  ['training', {}, {}, []],
  ['an Evaluation task', EVALUATION, {}, ['initial']],
  ['Rows', ROWS_SPEC, {}, ['columns', 'data', 'statistics', 'initial']],
  ['CSV settings', {}, { csv: { skipLines: [1] } }, ['columns']],
])('with %s, a result loses the fields that the owner was not told of', (_, spec, data, dropped) => {
  const kept = Object.entries(RESULT).filter(([name]) => !(dropped as string[]).includes(name))
  expect(send('evaluation', RESULT, toWording(spec, data))).toEqual({
    ...Object.fromEntries(kept),
    parametersDigest: '',
  })
})

it('drops a field without a rule, at any depth', () => {
  const data = { ...RESULT.data, firstRow: 'secret' }
  expect(JSON.stringify(send('evaluation', { ...RESULT, data, rows: 'secret' }))).not.toContain('secret')
})

it('sends progress without the loss of the batches so far', () => {
  const progress = { round: 1, steps: 1, totalSteps: 9 }
  expect(send('progress', { ...progress, loss: 7731.5 })).toEqual({ ...progress, loss: 0 })
})

it.each([
  ['a survey that was not announced', () => send('summary', { round: 1 })],
  ['keys without secure aggregation', () => send('maskReady', { round: 1 })],
  ['an update in an Evaluation task', () => checkUpload({ 'update-digest': '' }, toWording(EVALUATION))],
  ["a zone's sum", () => checkUpload({ 'update-members': '' }, toWording())],
])('does not send %s', (_, attempt) => {
  expect(attempt).toThrow('the owner was not told')
})

it.each([
  [PARTICIPATE, { kind: { $case: 'parent', value: { address: 'inside:1' } } }],
  [DistributionService.follow.path, { models: [{ mirror: { address: 'inside:1' } }] }],
])('%s cannot send the site to another address', (method, message) => {
  expect(JSON.stringify(filterIncoming(method, message))).not.toContain('inside')
})
