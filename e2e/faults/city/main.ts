/*
 * `make faults T=e2e/faults/city`: runs examples/city on a cluster and watches its page in Chromium, while a node is
 * cut off, the hub restarts and the application loses its role.
 */
import { startCity, trainCity } from '#e2e/city/on-cluster.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { runOnCluster } from '../on-cluster.ts'
import { injectFaults } from './faults.ts'

await runOnCluster({ name: 'city', topology: defaultTopology }, async (cluster, progress) => {
  await using city = await startCity(cluster, progress)
  await trainCity(cluster, city, progress)
  return { rows: await injectFaults(cluster, city.url, progress) }
})
