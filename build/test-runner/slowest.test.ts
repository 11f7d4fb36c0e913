import { expect, it } from 'vitest'
import { formatSlowest, extractDurations } from './slowest.ts'

const report = {
  testResults: [
    {
      name: '/checkout/operator/a.test.ts',
      assertionResults: [
        { fullName: 'a hub starts', duration: 1234.5 },
        { fullName: 'a hub that is skipped', duration: null },
      ],
    },
    { name: '/checkout/b.test.ts', assertionResults: [{ fullName: 'a pod trains', duration: 61_000 }] },
  ],
}

it('lists tests with their files, slowest first', () => {
  expect(formatSlowest(extractDurations(report, '/checkout'))).toBe(
    '  61.0 s  b.test.ts: a pod trains\n   1.2 s  operator/a.test.ts: a hub starts\n',
  )
})

it('shows at most ten tests', () => {
  const tests = Array.from({ length: 12 }, (_, index) => ({ test: `test ${index}`, seconds: index }))
  const lines = formatSlowest(tests).trimEnd().split('\n')
  expect(lines).toHaveLength(10)
  expect(lines.at(-1)).toBe('   2.0 s  test 2')
})

it('returns no durations if the report is missing', () => {
  expect(extractDurations(undefined, '/checkout')).toEqual([])
})
