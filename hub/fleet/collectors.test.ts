import { describe, expect, it } from 'vitest'
import {
  ActuatorReport,
  CollectionState,
  type CollectorReport,
} from '#federation/wire/generated/tributary.ts'
import { validateCollectorReport } from './collector-report.ts'
import { Collectors } from './collectors.ts'
import { collectorReport, PROFILE } from '../testing/reports.ts'

const profile = { namespace: 'city', uid: PROFILE }
const unreachable = {
  problemReason: 'SourceUnreachable',
  problemMessage: 'mqtts://10.0.0.5:8883 does not answer',
}

function setUp() {
  const collectors = new Collectors()
  const connection = {}
  const sendReport = (node: string, report: CollectorReport): boolean =>
    collectors.report(profile, node, connection, validateCollectorReport(report))
  return { collectors, says: sendReport }
}

describe('Collectors', () => {
  it('aggregates the latest report of each node by profile', () => {
    const { collectors, says: sendReport } = setUp()
    sendReport('b', collectorReport({ devices: 2, ...unreachable }))
    sendReport('a', collectorReport({ devices: 3, rows: 40, late: 1 }))
    sendReport('a', collectorReport({ devices: 4, rows: 50, late: 1 }))
    expect(collectors.state(profile)).toEqual({
      offers: { versions: [], problems: [], complete: 0 },
      collectors: 2,
      devices: 6,
      troubled: 1,
      sources: {
        sensors: [{ name: 'segments', collectors: 2, failing: 1, devices: 6, dropped: 1, failSafeNodes: 0 }],
        actuators: [],
        dropped: 1,
        failSafe: [],
      },
      skipped: {},
      guessed: {},
      ignored: {},
      failSafeDevices: 0,
      problems: [
        {
          node: 'b',
          source: 'segments',
          reason: 'SourceUnreachable',
          message: 'mqtts://10.0.0.5:8883 does not answer',
        },
      ],
    })
    expect(Object.fromEntries(collectors.counts())).toEqual({
      rows: 50,
      refused: 0,
      late: 1,
      dropped: 0,
      gaps: 0,
      clockSteps: 0,
    })
    expect(collectors.state({ ...profile, namespace: 'village' }).collectors).toBe(0)
  })

  it.each([
    { name: 'more readings', next: { ...unreachable, rows: 9 }, want: false },
    { name: 'another cause', next: { ...unreachable, problemMessage: 'refused' }, want: true },
    {
      name: 'other numbers',
      next: { ...unreachable, problemMessage: 'mqtts://10.0.0.16:8883 does not answer' },
      want: false,
    },
    { name: 'a new device', next: { ...unreachable, devices: 1 }, want: true },
    { name: 'a loss that has no reason, as in 0.2.0', next: { ...unreachable, late: 1 }, want: true },
    { name: 'a resolved problem', next: {}, want: true },
  ])('returns whether the operator must be notified (expected: $want, case: $name)', ({ next, want }) => {
    const { says: sendReport } = setUp()
    expect(sendReport('a', collectorReport(unreachable))).toBe(true)
    expect(sendReport('a', collectorReport(next))).toBe(want)
  })

  it('does not notify the operator when a problem of another reason is reworded', () => {
    const { says: sendReport } = setUp()
    const notified = ['late 5', 'invalidValue 9, late 6'].map((problemMessage) =>
      sendReport('a', collectorReport({ problemReason: 'ReadingsDropped', problemMessage })),
    )
    expect(notified).toEqual([true, false])
  })

  it('sums the counts by reason', () => {
    const { collectors, says: sendReport } = setUp()
    const actuators = [ActuatorReport.fromPartial({ name: 'valve', failSafe: 2, ignored: { queued: 4 } })]
    sendReport(
      'a',
      collectorReport({ skipped: { late: 2, invalidValue: 1 }, guessed: { carriedForward: 3 } }),
    )
    sendReport('b', collectorReport({ skipped: { late: 5 } }, { actuators }))
    sendReport('c', collectorReport({ devices: 1, skipped: { 'not a reason': 5 } }))
    const sums = {
      skipped: { invalidValue: 1, late: 7 },
      guessed: { carriedForward: 3 },
      ignored: { queued: 4 },
    }
    expect(collectors.state(profile)).toMatchObject({ ...sums, devices: 1, failSafeDevices: 2 })
    expect(collectors.reasons()).toEqual(sums)
  })

  it('notifies the operator of a growing counter only when the counter has doubled', () => {
    const { says: sendReport } = setUp()
    const notified = [4, 5, 7, 8, 15].map((late) => sendReport('a', collectorReport({ skipped: { late } })))
    expect(notified).toEqual([true, false, false, true, false])
  })

  it('lists at most 50 problems, sorted by node', () => {
    const { collectors, says: sendReport } = setUp()
    for (let node = 99; node >= 10; node--) sendReport(`node-${node}`, collectorReport(unreachable))
    const { problems, troubled } = collectors.state(profile)
    expect([problems.length, problems[0]?.node, problems[49]?.node, troubled]).toEqual([
      50,
      'node-10',
      'node-59',
      90,
    ])
  })

  it('names at most 50 nodes in fail-safe, with the cause, and counts all', () => {
    const { collectors, says: sendReport } = setUp()
    const actuators = [ActuatorReport.fromPartial({ name: 'valve', failSafe: 2 })]
    for (let node = 99; node >= 10; node--)
      sendReport(`node-${node}`, collectorReport(unreachable, { actuators }))
    const { failSafe = [], actuators: totals } = collectors.state(profile).sources ?? {}
    expect(totals).toMatchObject([{ name: 'valve', failSafeNodes: 90, devices: 180 }])
    expect([failSafe.length, failSafe[0]]).toEqual([
      50,
      {
        node: 'node-10',
        source: 'valve',
        reason: 'FailSafe',
        message: `2 devices of valve in fail-safe; segments reports SourceUnreachable: ${unreachable.problemMessage}`,
      },
    ])
  })

  it('caps sums at what the operator can decode', () => {
    const { collectors, says: sendReport } = setUp()
    for (const node of ['a', 'b']) sendReport(node, collectorReport({ late: Number.MAX_SAFE_INTEGER }))
    const decoded = CollectionState.decode(CollectionState.encode(collectors.state(profile)).finish())
    expect(decoded.sources?.dropped).toBe(Number.MAX_SAFE_INTEGER)
  })

  it('keeps the last reports of disconnected collectors, and drops the oldest at its size limit', () => {
    const collectors = new Collectors(() => 7)
    const connection = {}
    const [sensor] = collectorReport({ problemMessage: 'x'.repeat(512) }).sensors
    const report = validateCollectorReport(
      collectorReport({}, { sensors: Array.from({ length: 16 }, () => sensor!) }),
    )
    for (let node = 0; node < 1000; node++) {
      collectors.report(profile, `node-${node}`, connection, report)
      collectors.disconnect(profile, `node-${node}`, connection)
    }
    expect(collectors.findDisconnected(profile, 'node-0')).toBeUndefined()
    expect(collectors.findDisconnected(profile, 'node-999')).toEqual({
      report,
      lastSeenMs: 7,
      isConnected: false,
    })
    expect(collectors.findDisconnected({ ...profile, namespace: 'village' }, 'node-999')).toBeUndefined()
  })

  it("keeps a node's report when its older connection closes after a newer one has opened", () => {
    const collectors = new Collectors()
    const older = {}
    const newer = {}
    const report = validateCollectorReport(collectorReport({ devices: 1 }))
    collectors.report(profile, 'a', older, report)
    collectors.report(profile, 'a', newer, report)
    expect([collectors.disconnect(profile, 'a', older), collectors.size]).toEqual([false, 1])
    expect([collectors.disconnect(profile, 'a', newer), collectors.size]).toEqual([true, 0])
    expect(collectors.profiles()).toEqual([])
  })
})

describe('validateCollectorReport', () => {
  it('truncates long problem messages', () => {
    const { sensors } = validateCollectorReport(collectorReport({ problemMessage: 'x'.repeat(1_000_000) }))
    expect(sensors[0]?.problemMessage).toHaveLength(512)
  })

  it.each([
    { field: 'profile', report: collectorReport({}, { profile: '../x' }) },
    { field: 'sensors.0.name', report: collectorReport({ name: 'x'.repeat(64) }) },
    { field: 'sensors.0.problemReason', report: collectorReport({ problemReason: 'not camel' }) },
    { field: 'sensors.0.devices', report: collectorReport({ devices: -1 }) },
    {
      field: 'sensors',
      report: collectorReport(
        {},
        { sensors: Array.from({ length: 17 }, () => collectorReport().sensors[0]!) },
      ),
    },
  ])('rejects a report with an invalid $field', ({ field, report }) => {
    expect(() => validateCollectorReport(report)).toThrow(`collector report: ${field}: `)
  })
})
