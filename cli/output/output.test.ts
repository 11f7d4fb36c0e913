import { describe, expect, it } from 'vitest'
import { formatAge } from '#util/text/duration.ts'
import { describeObject } from './describe.ts'
import { ProgressPrinter, type Round } from './progress.ts'
import { formatTable } from './table.ts'

const T0 = Date.UTC(2026, 0, 1)
const round = (status: object, name = 'digits'): Round => ({
  apiVersion: 'tributary.dev/v1alpha1',
  kind: 'FederatedRound',
  metadata: { name, namespace: 'city', uid: 'uid-1', creationTimestamp: '2026-01-01T00:00:00Z' },
  status,
})
const TRAINING = { phase: 'Training', roundProgress: '2/20', updatesProgress: '0/4', metric: '0.61' }

it('formats ages as kubectl does', () => {
  const seconds = [
    0, 119, 120, 135, 599, 600, 10_799, 10_800, 12_000, 28_800, 172_799, 172_800, 176_400, 691_200,
  ]
  expect(seconds.map((age) => formatAge(age * 1000))).toEqual(
    '0s 119s 2m 2m15s 9m59s 10m 179m 3h 3h20m 8h 47h 2d 2d1h 8d'.split(' '),
  )
})

it("formats a table with the kind's printer columns and pads each column to its widest cell", () => {
  const table = formatTable([round(TRAINING), round({}, 'digits-in-zones')], T0 + 5000)
  expect(table.split('\n')).toEqual([
    'NAME              PHASE      ROUND   UPDATES   METRIC   MODEL   AGE',
    'digits            Training   2/20    0/4       0.61             5s',
    'digits-in-zones                                                 5s',
  ])
})

it('names the metric below a table', () => {
  const table = formatTable([round({ ...TRAINING, metricName: 'accuracy' })], T0)
  expect(table).toMatch(/ AGE\n.*\nMETRIC of digits is accuracy$/)
})

it('says below a table how many nodes the metric covers', () => {
  const table = formatTable([round({ ...TRAINING, metricName: 'accuracy', metricCoverage: '6/8' })], T0)
  expect(table).toMatch(/ AGE\n.*\nMETRIC of digits is accuracy on 6\/8 eligible nodes$/)
})

describe('ProgressPrinter', () => {
  it('prints one line per change and appends the nodes that report a problem', () => {
    const lines: string[] = []
    const progress = new ProgressPrinter((line) => lines.push(line), ['digits'])
    const participants = [{ node: 'a', reason: 'DatasetUnreadable', message: 'no such file' }]
    for (const status of [TRAINING, TRAINING, { ...TRAINING, participants }]) progress.show(round(status))
    expect(lines).toEqual([
      'NAME        PHASE       ROUND       UPDATES     METRIC      MODEL',
      'digits      Training    2/20        0/4         0.61',
      'digits      Training    2/20        0/4         0.61  a: DatasetUnreadable',
    ])
  })

  it('names the metric before its first value, and again if it changes', () => {
    const lines: string[] = []
    const progress = new ProgressPrinter((line) => lines.push(line), ['digits'])
    for (const metricName of ['loss', 'loss', 'accuracy']) progress.show(round({ ...TRAINING, metricName }))
    expect(lines.slice(1)).toEqual([
      'METRIC of digits is loss',
      'digits      Training    2/20        0/4         0.61',
      'METRIC of digits is accuracy',
    ])
  })

  it('explains why a campaign waits for more nodes', () => {
    const lines: string[] = []
    const conditions = [{ reason: 'NotEnoughNodes', message: 'a round needs 3' }]
    new ProgressPrinter((line) => lines.push(line), ['digits']).show(round({ phase: 'Waiting', conditions }))
    expect(lines[1]).toBe('digits      Waiting  a round needs 3; lower completion.minUpdates or add devices')
  })

  const issues = (count: number, reason: string) =>
    Array.from({ length: count }, (_, index) => ({ node: `n${index}`, reason, message: '' }))

  it.each([
    { phase: 'Training', participants: issues(1, 'TooSlow'), want: 'Training  n0: TooSlow' },
    {
      phase: 'Training',
      participants: issues(50, 'TooSlow'),
      excluded: { TooSlow: 70 },
      want: 'Training  not asked: 70 TooSlow',
    },
    {
      phase: 'Waiting',
      participants: issues(2, 'OutsideWindow'),
      conditions: [{ reason: 'OutsideWindow', message: 'the next round starts at ten' }],
      want: 'Waiting  OutsideWindow: the next round starts at ten',
    },
  ])('shows nodes that are not asked as "$want"', ({ want, ...status }) => {
    const lines: string[] = []
    new ProgressPrinter((line) => lines.push(line), ['digits']).show(round(status))
    expect(lines[1]).toBe(`digits      ${want}`)
  })
})

it('describes an object with its conditions and only its own events', () => {
  const condition = { type: 'Complete', status: 'False', reason: 'Running', message: 'round 2 is under way' }
  const event = { apiVersion: 'events.k8s.io/v1', kind: 'Event', metadata: { name: 'e' }, type: 'Warning' }
  const events = [
    {
      ...event,
      reason: 'Late',
      note: 'a is late',
      eventTime: '2026-01-01T00:00:00Z',
      regarding: { uid: 'uid-1' },
    },
    { ...event, reason: 'Other', note: 'of another', regarding: { uid: 'uid-2' } },
  ]
  const text = describeObject(round({ conditions: [condition] }), events, T0 + 90_000)
  expect(text.split('\n')).toEqual([
    'Name:        digits',
    'Namespace:   city',
    'Kind:        FederatedRound',
    'Conditions:',
    '  Type       Status   Reason    Message',
    '  Complete   False    Running   round 2 is under way',
    'Events:',
    '  Type      Reason   Age   Message',
    '  Warning   Late     90s   a is late',
  ])
})
