import { describe, expect, it } from 'vitest'

import { TimeParser, type TimeSettings } from './parse-time.ts'

const reader = (changes: Partial<TimeSettings> = {}): TimeParser =>
  new TimeParser({ column: 'time', format: 'Auto', timeZone: 'UTC', ...changes })
const NOON = Date.UTC(2026, 2, 4, 12)

describe('TimeParser with format Auto', () => {
  it.each([
    '2026-03-04T12:00:00Z',
    '2026-03-04T12:00:00.000+00:00',
    '2026-03-04T13:00+01:00',
    '2026-03-04 07:30:00-0430',
    '2026-03-04 12:00:00 UTC',
    '2026-03-04 12:00',
    '2026/3/4 12:00:00,0',
    '20260304T120000Z',
    '04.03.2026 12:00',
    '4.3.2026, 12:00:00',
    'Wed, 04 Mar 2026 12:00:00 GMT',
    '04/Mar/2026:13:00:00 +0100',
    '4-Mar-2026 12:00 PM',
    'March 4, 2026 12:00 p.m.',
    '1772625600',
    '1772625600.000',
    '1772625600000',
    '1772625600000000',
    '1772625600000000000',
    '202603041200',
    '20260304120000',
  ])('parses %s', (text) => {
    expect(reader().read(text)).toBe(NOON)
  })

  it('parses the year 1', () => {
    expect(reader().read('0001-01-01T00:00:00Z')).toBe(Date.parse('0001-01-01T00:00:00Z'))
  })

  it('keeps milliseconds', () => {
    expect(reader().read('2026-03-04T12:00:00.125Z')).toBe(NOON + 125)
    expect(reader().read('1772625600.125')).toBe(NOON + 125)
  })

  it.each(['2026-03-04 12:00:00.000250', '1772625600000.25', '1772625600000250', '1772625600000250000'])(
    'keeps the microseconds of %s',
    (text) => {
      expect(reader().read(text)).toBe(NOON + 0.25)
    },
  )

  it('parses a bare date as midnight', () => {
    expect(reader().read('2026-03-04')).toBe(NOON - 12 * 3_600_000)
  })

  it.each([
    { text: '03/04/2026 12:00', remedy: 'DayFirst or MonthFirst' },
    { text: '31/12/2026', remedy: 'DayFirst or MonthFirst' },
    { text: '540', remedy: 'Seconds or Minutes' },
    { text: '17726256000000000', remedy: 'Microseconds or Nanoseconds' },
    { text: '202602301200', remedy: '20261231235900' },
    { text: '2026-02-30', remedy: '2026-12-31T23:59:00Z' },
    { text: '2026-03-04 12:61', remedy: '2026-12-31T23:59:00Z' },
    { text: '2026-03-04T12:00+25:99', remedy: '2026-12-31T23:59:00Z' },
    { text: '2026-03-04 13:00 AM', remedy: '2026-12-31T23:59:00Z' },
    { text: '2026-03-04 13:00 CEST', remedy: 'zone names' },
    { text: '12:00', remedy: 'time.timeOfDayColumn' },
    { text: '', remedy: '2026-12-31T23:59:00Z' },
  ])('rejects an invalid or ambiguous time and suggests a remedy: $text', ({ text, remedy }) => {
    expect(reader().read(text)).toBeUndefined()
    expect(reader().diagnose(text).remedies.join()).toContain(remedy)
  })
})

it.each([
  { format: 'DayFirst', text: '04/03/2026 12:00', want: NOON },
  { format: 'MonthFirst', text: '03/04/2026 12:00 PM', want: NOON },
  { format: 'MonthFirst', text: '2026-03-04T12:00Z', want: NOON },
  { format: 'Compact', text: '2026030412', want: NOON },
  { format: 'Microseconds', text: '1500', want: 1.5 },
  { format: 'Nanoseconds', text: '2.5e6', want: 2.5 },
  { format: 'Minutes', text: '540', want: 540 * 60_000 },
  { format: 'Seconds', text: '0.25', want: 250 },
  { format: 'Milliseconds', text: '-5', want: -5 },
] as const)('parses a time in an explicit format (format $format, text $text)', ({ format, text, want }) => {
  expect(reader({ format }).read(text)).toBe(want)
})

it('rejects a time of day if the format is numeric', () => {
  expect(reader({ format: 'Minutes' }).read('12:00')).toBeUndefined()
})

describe('TimeParser with a time zone', () => {
  it.each([
    { name: 'winter', shown: '2026-01-15 12:00', want: '2026-01-15T11:00:00.000Z' },
    { name: 'summer', shown: '2026-07-15 12:00', want: '2026-07-15T10:00:00.000Z' },
    {
      name: 'the minute before the spring change',
      shown: '2026-03-29 01:59',
      want: '2026-03-29T00:59:00.000Z',
    },
    { name: 'a time skipped in spring', shown: '2026-03-29 02:30', want: '2026-03-29T01:30:00.000Z' },
    {
      name: 'the minute after the spring change',
      shown: '2026-03-29 03:00',
      want: '2026-03-29T01:00:00.000Z',
    },
    { name: 'a time repeated in fall', shown: '2026-10-25 02:30', want: '2026-10-25T00:30:00.000Z' },
    {
      name: 'the minute after the repeated hour',
      shown: '2026-10-25 03:00',
      want: '2026-10-25T02:00:00.000Z',
    },
    { name: 'a time with an explicit offset', shown: '2026-07-15 12:00Z', want: '2026-07-15T12:00:00.000Z' },
  ])('converts $name to UTC', ({ shown, want }) => {
    const time = reader({ timeZone: 'Europe/Berlin' }).read(shown)
    expect(new Date(time ?? NaN).toISOString()).toBe(want)
  })
})
