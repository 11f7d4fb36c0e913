import { Registry } from 'prom-client'
import { expect, it } from 'vitest'
import { hubMetrics, observeRound } from './metrics.ts'

async function scrape(registry: Registry, prefix: string): Promise<string[]> {
  return (await registry.metrics()).split('\n').filter((line) => line.startsWith(prefix))
}

it('splits a completed round into its stages', async () => {
  const registry = new Registry()
  const round = { attempt: { openedMs: 1000 }, commit: { closedMs: 31_000 }, result: { mergedMs: 33_000 } }
  observeRound(
    hubMetrics(registry, () => new Map()),
    round,
    38_000,
  )
  expect(await scrape(registry, 'tributary_hub_round_seconds_sum')).toEqual([
    'tributary_hub_round_seconds_sum{stage="collecting"} 30',
    'tributary_hub_round_seconds_sum{stage="merging"} 2',
    'tributary_hub_round_seconds_sum{stage="evaluating"} 5',
  ])
})

it('starts the counters of alerts at zero, so that their first increase is visible', async () => {
  const registry = new Registry()
  hubMetrics(registry, () => new Map())
  expect(await scrape(registry, 'tributary_hub_')).toEqual(
    expect.arrayContaining([
      'tributary_hub_rounds_total{outcome="short"} 0',
      'tributary_hub_connections_refused_total{reason="full"} 0',
    ]),
  )
})
