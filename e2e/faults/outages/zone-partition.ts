// Partitions a zone from the rest of the cluster with iptables. Its nodes can still reach each other. Packets from
// outside are dropped silently, so both sides must detect the failure by timeout.
import type { Cluster } from '#e2e/cluster/cluster.ts'

const CHAINS = ['INPUT', 'FORWARD'] as const

/** Partitions the zone while `work` runs, and reconnects it even if `work` throws. */
export async function withZonePartition<T>(
  cluster: Cluster,
  zone: string,
  work: () => Promise<T>,
): Promise<T> {
  try {
    await updateFirewall(cluster, zone, '--insert')
    return await work()
  } finally {
    await reconnectZone(cluster, zone)
  }
}

/** Reconnects the zone. Does nothing if it is not partitioned. */
async function reconnectZone(cluster: Cluster, zone: string): Promise<void> {
  await updateFirewall(cluster, zone, '--delete')
}

export function getZoneNodes(cluster: Cluster, zone: string): string[] {
  return cluster.nodes.filter((node) => node.zone === zone).map(({ name }) => name)
}

async function updateFirewall(
  cluster: Cluster,
  zone: string,
  command: '--insert' | '--delete',
): Promise<void> {
  const outside = await addressesOutside(cluster, zone)
  const rules = CHAINS.flatMap((chain) =>
    outside.map((address) => `${chain} --source ${address} --jump DROP`),
  )
  // Apply all rules in one script, on all nodes in parallel, because the campaign keeps running meanwhile.
  const missing = command === '--insert' ? '!' : ''
  const script = rules.map(
    (rule) =>
      `if ${missing} iptables --wait --check ${rule} 2> /dev/null; then iptables --wait ${command} ${rule}; fi`,
  )
  await Promise.all(
    getZoneNodes(cluster, zone).map((node) => cluster.execOnNode(node, ['sh', '-ec', script.join('\n')])),
  )
}

/** Returns the addresses of the API server and of all nodes outside the zone. */
async function addressesOutside(cluster: Cluster, zone: string): Promise<string[]> {
  const text = await cluster.kubectl([
    ...['get', 'endpointslices', '--namespace=default', '--selector=kubernetes.io/service-name=kubernetes'],
    '--output=jsonpath={.items[*].endpoints[*].addresses[*]}',
  ])
  const others = cluster.nodes.filter((node) => node.zone !== zone)
  const addresses = [...others.map(({ name }) => cluster.nodeAddress(name)), ...text.trim().split(/\s+/)]
  return [...new Set(addresses.filter((address) => address !== ''))]
}
