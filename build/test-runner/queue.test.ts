import { expect, it } from 'vitest'
import { compareFiles } from './queue.ts'

it('orders the files by suite, and within a suite the longest first', () => {
  const seconds: Record<string, number> = {
    'a.loopback.test.ts': 90,
    'a.test.ts': 1,
    'b.test.ts': 50,
    'a.cluster.test.ts': 5,
    'a.e2e.test.ts': 2,
  }
  const ordered = Object.keys(seconds).toSorted((a, b) => compareFiles(a, b, (file) => seconds[file] ?? 0))
  expect(ordered).toEqual([
    'a.e2e.test.ts',
    'b.test.ts',
    'a.test.ts',
    'a.cluster.test.ts',
    'a.loopback.test.ts',
  ])
})
