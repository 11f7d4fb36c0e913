// The time of the last backup, from the Lease that `tributary backup` writes. Without that Lease there is no sample.
import { Gauge, type Registry } from 'prom-client'
import { BACKUP_LEASE } from '#crds/common/names.ts'
import type { KubeClient } from '../kube/api.ts'
import { leases } from '../kube/resources.ts'

/** A scrape must succeed while the API server is down. */
const TIMEOUT_MS = 2000

export function registerBackupMetric(registry: Registry, client: KubeClient, namespace: string): void {
  const gauge = new Gauge({
    name: 'tributary_backup_timestamp_seconds',
    help: 'The moment that the last successful `tributary backup` saved.',
    registers: [registry],
    async collect() {
      try {
        const lease = await client.withTimeout(TIMEOUT_MS).get(leases, { namespace, name: BACKUP_LEASE })
        if (lease?.spec?.renewTime) this.set(Date.parse(lease.spec.renewTime) / 1000)
        else this.remove()
      } catch {
        // The last value stays, and tributary_kube_requests_total counts the failure.
      }
    },
  })
  gauge.remove()
}
