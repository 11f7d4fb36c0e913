import { describe, expect, it } from 'vitest'
import { formatFailures, extractFailures } from './failures.ts'

const test = (status: string, fullName: string, ...failureMessages: string[]): object => ({
  status,
  fullName,
  failureMessages,
})

describe('failure summary', () => {
  it('reports the relative path, test name and error without color codes', () => {
    const report = {
      testResults: [
        {
          name: '/home/ann/tributary/operator/hub/rounds.test.ts',
          status: 'failed',
          assertionResults: [
            test('passed', 'rounds end'),
            test(
              'failed',
              'rounds begin',
              '\u001B[31mError: no hub\u001B[39m\n\n    at open (hub.ts:1:2)\n1\n2\n3',
            ),
          ],
        },
      ],
    }
    expect(extractFailures(report, '/home/ann/tributary')).toEqual([
      {
        test: 'operator/hub/rounds.test.ts: rounds begin',
        reason: 'Error: no hub\n    at open (hub.ts:1:2)\n1\n2',
      },
    ])
  })

  it('reports a file that failed to load or whose hook failed', () => {
    const file = { name: '/a/b.test.ts', status: 'failed', message: 'no such module', assertionResults: [] }
    expect(extractFailures({ testResults: [file] }, '/a')).toEqual([
      { test: 'b.test.ts', reason: 'no such module' },
    ])
  })

  it('is empty if the report is missing or all tests passed', () => {
    const file = { name: '/a/b.test.ts', status: 'passed', assertionResults: [test('passed', 'adds')] }
    expect(extractFailures(undefined, '/a')).toEqual([])
    expect(extractFailures({ testResults: [file] }, '/a')).toEqual([])
  })

  it('shows at most ten failures', () => {
    const failures = Array.from({ length: 12 }, (_, i) => ({ test: `test ${i}`, reason: 'no cluster' }))
    const text = formatFailures(failures)
    expect(text.split('\n').slice(0, 2)).toEqual(['test 0', '    no cluster'])
    expect(text).toContain('test 9')
    expect(text).not.toContain('test 10')
    expect(text).toMatch(/and 2 more\n$/)
  })
})
