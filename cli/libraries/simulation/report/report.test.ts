import { expect, it } from 'vitest'
import { renderPlot } from './plot.ts'
import { formatResultsCsv, formatResultsTable } from './report.ts'
import { createRunResult } from '../testing/results.ts'

const runs = [createRunResult('average', [0.25, 0.5, 0.75]), createRunResult('other', [0.1])]

it("formats a table with one column per campaign, including each campaign's totals", () => {
  expect(formatResultsTable(runs).split('\n')).toEqual([
    'accuracy after round         average         other',
    '1                              0.250         0.100',
    '2                              0.500',
    '3                              0.750',
    'virtual time, seconds          180.0          60.0',
    'sent by devices, kB              4.5           1.5',
    'fetched by devices, MB          12.0           4.0',
    'late updates                       0             0',
    'dropped updates                    2             0',
    'parameters              333333333333  111111111111',
  ])
})

it('keeps short times apart beside a very long one', () => {
  const stretch = (seconds: number) => {
    const run = createRunResult('a', [0.5])
    return { ...run, rounds: run.rounds.map((round) => ({ ...round, seconds })) }
  }
  expect(formatResultsTable([45, 90, 136_800].map(stretch))).toMatch(/hours +0\.0125 +0\.0250 +38\.0\n/)
})

it('prints a message instead of a table if no round completed', () => {
  expect(formatResultsTable([createRunResult('average', [])])).toBe('no rounds completed')
})

it('writes one CSV row per round', () => {
  expect(formatResultsCsv(runs).split('\n')).toEqual([
    'campaign,round,accuracy,loss,seconds,sentBytes,fetchedBytes,updates,late,dropped,parameters,trainingLoss',
    `average,1,0.25,0.75,60,1500,4000000,3,0,0,sha256:${'1'.repeat(64)},0.5`,
    `average,2,0.5,0.5,120,3000,8000000,3,0,1,sha256:${'2'.repeat(64)},0.5`,
    `average,3,0.75,0.25,180,4500,12000000,3,0,2,sha256:${'3'.repeat(64)},0.5`,
    `other,1,0.1,0.9,60,1500,4000000,3,0,0,sha256:${'1'.repeat(64)},0.5`,
    '',
  ])
})

it('appends new CSV columns after cutOff, the last column of 0.3.0', () => {
  const { round, rounds, ...run } = createRunResult('a', [0.5])
  const spec = { ...round.spec, privacy: { guarantee: { type: 'Rows' } } } as typeof round.spec
  const noised = rounds.map((each) => ({ ...each, cutOff: 2, metricError: 0.03 }))
  expect(formatResultsCsv([{ ...run, round: { ...round, spec }, rounds: noised }])).toMatch(
    /,parameters,trainingLoss,cutOff,metricError,notice\n.*,0\.5,2,0\.03,Simulated /,
  )
})

it('plots one line per campaign over virtual time', () => {
  const svg = renderPlot(runs)
  const lines = [...svg.matchAll(/<polyline points="([^"]*)"/g)].map(([, points = '']) =>
    points.split(' ').map((point) => point.split(',').map(Number)),
  )
  expect(lines.map((points) => points.length)).toEqual([3, 1])
  const [first = [], second = [], third = []] = lines[0] ?? []
  expect((third[0] ?? 0) - (second[0] ?? 0)).toBeCloseTo((second[0] ?? 0) - (first[0] ?? 0), 0)
  expect(second[1]).toBeLessThan(first[1] ?? 0)
  expect(svg).toContain('>virtual time, seconds<')
  expect(svg).toContain('>average<')
})

it('cuts off a diverged campaign in the plot, and marks it', () => {
  const svg = renderPlot([createRunResult('calm', [0.2, 0.8]), createRunResult('wild', [0.2, -4e6])])
  const [, first, last] = /<polyline points="[\d.]+,([\d.]+) [\d.]+,([\d.]+)"/.exec(svg) ?? []
  expect(Number(first) - Number(last)).toBeGreaterThan(50)
  expect(svg).toMatch(/<path d="M[^M]*v12.*>wild is cut off at the arrows\. It reaches -4\.00e\+6\.</s)
})
