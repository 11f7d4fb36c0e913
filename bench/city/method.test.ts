/* Checks the definitions behind the city's figures on cases that can be worked out by hand. */
import { expect, it } from 'vitest'

import { countAlarms } from './alarms.ts'
import { toPrediction } from './predict.ts'
import { drive, summarize } from './trips.ts'

it("drives at each minute's speed, and waits while traffic stands", () => {
  const speeds = [0.5, 0, 1]
  expect(drive(0, 20, (minute) => speeds[minute]!)).toBe(40)
  expect(drive(50, 20, (minute) => speeds[minute]!)).toBe(135)
})

it('computes the standard error of the mean', () => {
  expect(summarize([1, 3])).toEqual({ mean: 2, standardError: 1 })
})

it.each([
  { name: 'during the blockage as found', segment: 'a', start: 2, end: 6, delays: [2], falseAlarms: 0 },
  { name: 'on another segment as false', segment: 'b', start: 2, end: 6, delays: [], falseAlarms: 1 },
  { name: 'after the blockage as false', segment: 'a', start: 1, end: 3.9, delays: [], falseAlarms: 1 },
  {
    name: 'that ended before the blockage as false',
    segment: 'a',
    start: 10,
    end: 12,
    delays: [],
    falseAlarms: 1,
  },
])('counts an alert $name', ({ segment, start, end, delays, falseAlarms }) => {
  const predictions = [0, 0, 1, 1, 0, 0, 0, 0, 0, 0].map((value, minute) => [
    toPrediction('a', minute, value),
  ])
  expect(countAlarms(predictions, [{ segment, start, end }])).toEqual({ incidents: 1, delays, falseAlarms })
})
