import { expect, it } from 'vitest'
import { formatStatistics } from './statistics.ts'

it('prints a table and a histogram per column, with zones and what was suppressed', () => {
  const age = {
    name: 'age',
    count: 90,
    missing: 5,
    mean: 41.1234567,
    deviation: 12,
    withheldFromMean: 20,
    histogram: [60, 10],
    below: 0,
    above: 10,
    suppressed: 10,
    quantiles: [{ quantile: 0.5, value: 38 }, { quantile: 0.99 }],
  }
  const part = { nodes: 3, rows: 100, suppressedRows: 5, suppressedShare: 0.25, columns: [age] }
  const columns = [{ ...age, binEdges: [18, 50, 65] }]
  expect(
    formatStatistics({ ...part, columns, zones: [{ ...part, zone: 'north' }], omittedZones: 2 }),
  ).toEqual([
    'Rows: 100. Nodes: 3. Suppressed: 25.0 % of the values, including 5 rows of small nodes or groups.',
    '2 zones did not fit into the status; "all" includes them.',
    '',
    'age            COUNT   MISSING   MEAN      DEVIATION   50%   99%   SUPPRESSED',
    '  all          90      5         41.1235   12          38    -     10 (mean omits 20)',
    '  zone north   90      5         41.1235   12          38    -     10 (mean omits 20)',
    `    18 to 50   60   ${'#'.repeat(30)}`,
    '    50 to 65   10   #####',
    '    above 65   10   #####',
  ])
})
