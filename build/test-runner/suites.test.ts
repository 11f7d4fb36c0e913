import { expect, it } from 'vitest'
import { getSuiteName, isSlow } from './suites.ts'

it.each([
  { file: 'a/zoo.test.ts', suite: 'unit', slow: false },
  { file: 'a/zoo.slow.test.ts', suite: 'unit', slow: true },
  { file: 'a/zoo.slow.loopback.test.ts', suite: 'loopback', slow: true },
  { file: 'a/zoo.slow.e2e.test.ts', suite: 'e2e', slow: true },
  { file: 'a/slow.test.ts', suite: 'unit', slow: false },
  { file: 'a/slow-link.cluster.test.ts', suite: 'cluster', slow: false },
  { file: 'a.slow.b/zoo.test.ts', suite: 'unit', slow: false },
])('reads from the name $file that its suite is $suite (slow: $slow)', ({ file, suite, slow }) => {
  expect([getSuiteName(file), isSlow(file)]).toEqual([suite, slow])
})
