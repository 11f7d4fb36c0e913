import { describe, expect, it } from 'vitest'

import { InferenceStats, type CountingRules } from './inference-stats.ts'

const RULES: CountingRules = { slowerThanSeconds: 0.05, comparedPercent: 0, shadowPercent: 0 }
const MODEL = { namespace: 'city', name: 'traffic' }
const version = (number: number, digest = `sha256:${number}`) => ({
  ...MODEL,
  version: number,
  model: { digest, size: 1 },
})
const one = { bad: 1, total: 1 }

function createStats(now?: () => number): InferenceStats {
  const counts = new InferenceStats(now)
  counts.setRules(MODEL, RULES)
  counts.begin(version(1))
  return counts
}

describe('InferenceStats', () => {
  it('sums the counts per version and metric, and lists the most recently loaded version first', () => {
    const counts = createStats()
    counts.add(version(1), 'errorRate', { bad: 0, total: 1 })
    counts.begin(version(2))
    counts.add(version(1), 'errorRate', one)
    counts.add(version(2), 'accuracy', { bad: 3, total: 10 })
    expect(counts.report(MODEL)).toEqual([
      { version: 2, metric: 'accuracy', bad: 3, total: 10 },
      { version: 1, metric: 'errorRate', bad: 1, total: 2 },
    ])
  })

  it('keeps the counts when a version is reloaded and resets them when its digest changes', () => {
    const counts = createStats()
    counts.add(version(1), 'errorRate', one)
    counts.begin(version(1))
    expect(counts.report(MODEL)).toEqual([{ version: 1, metric: 'errorRate', ...one }])
    counts.begin(version(1, 'sha256:other'))
    counts.add(version(1), 'errorRate', one)
    expect(counts.report(MODEL)).toEqual([])
  })

  it('reports at most eight combinations of version and metric', () => {
    const counts = createStats()
    for (const number of [1, 2, 3]) {
      counts.begin(version(number))
      for (const metric of ['errorRate', 'latencyP95Seconds', 'agreement', 'accuracy'] as const)
        counts.add(version(number), metric, one)
    }
    expect(counts.report(MODEL).map(({ version }) => version)).toEqual([3, 3, 3, 3, 2, 2, 2, 2])
  })

  it('reports nothing for a model that has no rules or was removed', () => {
    const counts = createStats()
    counts.add(version(1), 'errorRate', one)
    counts.setRules(MODEL, undefined)
    expect(counts.report(MODEL)).toEqual([])
    counts.setRules(MODEL, RULES)
    expect(counts.report(MODEL)).toHaveLength(1)
    counts.forget(MODEL)
    counts.add(version(1), 'errorRate', one)
    expect(counts.report(MODEL)).toEqual([])
  })
})

describe('latency counts', () => {
  const failed = async (): Promise<never> => Promise.reject(new Error('failed'))
  const answered = async () => Promise.resolve()

  it.each([
    {
      name: 'counts a response within the threshold as good',
      infer: answered,
      ms: 50,
      want: [{ bad: 0, total: 1 }],
    },
    { name: 'counts a slow response as bad', infer: answered, ms: 51, want: [{ bad: 1, total: 1 }] },
    { name: 'counts a slow failure as bad', infer: failed, ms: 51, want: [{ bad: 1, total: 1 }] },
    { name: 'does not count a quick failure', infer: failed, ms: 1, want: [] },
  ])('$name', async ({ infer, ms, want }) => {
    const times = [0, ms]
    const counts = createStats(() => times.shift() ?? NaN)
    await counts.measureLatency(version(1), infer).catch(() => {})
    expect(counts.report(MODEL)).toEqual(
      want.map((share) => ({ version: 1, metric: 'latencyP95Seconds', ...share })),
    )
  })

  it('start over when the threshold changes, and stay empty without a threshold', async () => {
    const counts = createStats()
    counts.add(version(1), 'latencyP95Seconds', one)
    counts.setRules(MODEL, RULES)
    expect(counts.report(MODEL)).toHaveLength(1)
    counts.setRules(MODEL, { ...RULES, slowerThanSeconds: 0 })
    await counts.measureLatency(version(1), answered)
    expect(counts.report(MODEL)).toEqual([])
  })
})
