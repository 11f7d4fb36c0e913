// The Prometheus metrics of the round export. They exist only while it is enabled.
import { Counter, Gauge, type Registry } from 'prom-client'

export interface RoundExportMetrics {
  readonly rounds: Counter<'outcome'>
  readonly failing: Gauge
}

/** @param countPending called on each scrape */
export function registerRoundExportMetrics(
  registry: Registry,
  countPending: () => number,
): RoundExportMetrics {
  const registers = [registry]
  new Gauge({
    name: 'tributary_hub_round_export_pending_rounds',
    help: 'Finished rounds that are not in the bucket yet',
    registers,
    collect() {
      this.set(countPending())
    },
  })
  const rounds = new Counter({
    name: 'tributary_hub_round_export_rounds_total',
    help: 'Rounds by outcome: exported to the bucket, or dropped',
    labelNames: ['outcome'],
    registers,
  })
  for (const outcome of ['exported', 'dropped']) rounds.inc({ outcome }, 0)
  const failing = new Gauge({
    name: 'tributary_hub_round_export_failing',
    help: '1 if the last attempt to export rounds failed',
    registers,
  })
  return { rounds, failing }
}
