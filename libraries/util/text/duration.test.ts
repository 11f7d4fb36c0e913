import { expect, it } from 'vitest'
import { formatAge, formatDeadline, formatDuration, formatSeconds } from './duration.ts'

it.each([
  { seconds: 0.44, expected: ['0.4 s', '0 s', '0.5 s', '0.44 s', '0s'] },
  { seconds: 90, expected: ['1 min 30 s', '1 min', '90 s', '90 s', '90s'] },
  { seconds: 150, expected: ['2 min 30 s', '2 min', '3 min', '150 s', '2m30s'] },
  { seconds: 9000, expected: ['2 h 30 min', '2 h', '2.5 h', '150 min', '150m'] },
  { seconds: 180_000, expected: ['2 d 2 h', '2 d', '50 h', '50 h', '2d2h'] },
])('each format shows $seconds seconds with its own precision', ({ seconds, expected }) => {
  expect([
    formatDuration(seconds),
    formatDuration(seconds, 1),
    formatSeconds(seconds),
    formatDeadline(seconds),
    formatAge(1000 * seconds),
  ]).toEqual(expected)
})
