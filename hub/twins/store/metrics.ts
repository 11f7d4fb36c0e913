// Prometheus metrics of the twin store.
import { Gauge, type Registry } from 'prom-client'
import type { Twins } from './twins.ts'

export function registerTwinMetrics(registry: Registry, twins: Twins): void {
  new Gauge({
    name: 'tributary_hub_twins',
    help: 'Twins on the hub, by whether their node is connected',
    labelNames: ['state'],
    registers: [registry],
    collect() {
      const sum = (field: 'total' | 'stale') =>
        twins.profiles.reduce((all, { counts }) => all + counts[field], 0)
      this.set({ state: 'current' }, sum('total') - sum('stale'))
      this.set({ state: 'stale' }, sum('stale'))
    },
  })
  new Gauge({
    name: 'tributary_hub_dropped_twin_updates',
    help: 'Updates of twins dropped for the existing profiles since the hub started, by reason',
    labelNames: ['reason'],
    registers: [registry],
    collect() {
      this.reset()
      for (const { dropped } of twins.profiles)
        for (const [reason, count] of Object.entries(dropped)) this.inc({ reason }, count)
    },
  })
}
