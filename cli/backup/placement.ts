// Finds out whether the hub can run where the chart puts it. Replaces the hub's PersistentVolumeClaim if its volume is
// on another node, or if its storage class differs from the chart's.
import { findPinnedVolume } from '#insights/diagnosis/hub-volume.ts'
import { type Node, nodes, type Pod, pods } from '#operator/kube/resources.ts'
import { toNodeView } from '#operator/runtime/views.ts'
import { claims, storageClasses, volumes } from '../cluster/system.ts'
import { HUB_CLAIM, HUB_POD, type HubInstallation, OPERATOR, waitUntil, WORKLOADS } from './installation.ts'

const HOSTNAME = 'kubernetes.io/hostname'
const OUT_OF_SERVICE = 'node.kubernetes.io/out-of-service'

export interface HubLocation {
  readonly namespace: string
  readonly helmName: string
  readonly nodes: readonly Node[]
  readonly selector: Readonly<Record<string, string>>
  /** `hub.address` */
  readonly address: string
  readonly podNode: string | undefined
  /** The host of a local volume. */
  readonly claimHost: string | undefined
  /** The storage class of the hub's existing PersistentVolumeClaim. */
  readonly claimClass: string | undefined
  readonly chartClass: string | undefined
  readonly isChartClassMissing: boolean
}

export interface HubPlacement {
  /** What the user must run before a restore can succeed. */
  readonly commands: string[]
  /** The host of a volume that the hub can no longer use. */
  readonly abandonedHost: string | undefined
  /** The storage class of the hub's existing claim. Set only if the chart now asks for a different class. */
  readonly abandonedClass: string | undefined
  /** Set if the chart asks for a new storage class that does not exist in the cluster. */
  readonly missingClass: string | undefined
  /** The hub's nodes, if all of them are cordoned. */
  readonly cordoned: string[]
}

export const getHubAddress = (spec: Pod['spec']): string | undefined =>
  spec?.containers.flatMap(({ env = [] }) => env).find(({ name }) => name === 'TRIBUTARY_HUB_ADDRESS')?.value

export async function locateHub({ client, namespace, helmName, hub }: HubInstallation): Promise<HubLocation> {
  const operator = await client.get(WORKLOADS.deployments, { namespace, name: OPERATOR })
  const claim = hub.spec.volumeClaimTemplates && (await client.get(claims, { namespace, name: HUB_CLAIM }))
  const name = claim?.spec?.volumeName
  const volume = name ? await client.get(volumes, { name }) : undefined
  const claimClass = claim && (claim.spec?.storageClassName ?? '')
  const chartClass = hub.spec.volumeClaimTemplates?.[0]?.spec?.storageClassName
  return {
    namespace,
    helmName,
    nodes: await client.listAll(nodes),
    selector: hub.spec.template.spec.nodeSelector ?? {},
    address: getHubAddress(operator?.spec.template.spec) ?? '',
    podNode: (await client.get(pods, { namespace, name: HUB_POD }))?.spec?.nodeName,
    claimHost: findPinnedVolume({ metadata: hub.metadata }, claim, volume)?.node,
    claimClass,
    chartClass,
    isChartClassMissing:
      !!chartClass && chartClass !== claimClass && !(await client.get(storageClasses, { name: chartClass })),
  }
}

const isReady = (node: Node): boolean => toNodeView(node).ready === 'True'
const getHost = ({ metadata }: Node): string => metadata.labels?.[HOSTNAME] ?? metadata.name

function hasAddress(node: Node, hubAddress: string): boolean {
  const { addresses = [] } = (node.status ?? {}) as { addresses?: { address: string }[] }
  return addresses.some(({ address }) =>
    [`${address}:`, `[${address}]:`].some((host) => hubAddress.startsWith(host)),
  )
}

/** Pure. */
export function decidePlacement(location: HubLocation): HubPlacement {
  const { selector, address, podNode, claimHost, claimClass, chartClass, isChartClassMissing } = location
  const lost = location.nodes.filter((node) => !isReady(node))
  const eligible = location.nodes
    .filter(isReady)
    .filter(({ metadata }) =>
      Object.entries(selector).every(([key, value]) => metadata.labels?.[key] === value),
    )
  const commands = lost
    .filter((node) => node.metadata.name === podNode || getHost(node) === claimHost)
    .filter(({ spec }) => !spec?.taints?.some(({ key }) => key === OUT_OF_SERVICE))
    .map(({ metadata }) => `kubectl taint node ${metadata.name} ${OUT_OF_SERVICE}=nodeshutdown:NoExecute`)
  const isAddressLost = lost.some((node) => hasAddress(node, address))
  if (eligible.length === 0 || isAddressLost) {
    const newAddress = isAddressLost ? `,hub.address=NEW_IP${address.slice(address.lastIndexOf(':'))}` : ''
    const values = `hub.nodeSelector.kubernetes\\.io/hostname=NEW_NODE${newAddress}`
    commands.push(
      `helm upgrade ${location.helmName} CHART -n ${location.namespace} --reuse-values --set '${values}'`,
    )
  }
  return {
    commands,
    abandonedHost: eligible.some((node) => getHost(node) === claimHost) ? undefined : claimHost,
    abandonedClass: chartClass && chartClass !== claimClass && !isChartClassMissing ? claimClass : undefined,
    missingClass: isChartClassMissing ? chartClass : undefined,
    cordoned: eligible.every(({ spec }) => spec?.unschedulable)
      ? eligible.map(({ metadata }) => metadata.name)
      : [],
  }
}

/** Creates the claim of a stopped hub if it is missing, as its StatefulSet would. */
export async function ensureClaim(
  installation: HubInstallation,
  { abandonedHost, abandonedClass }: HubPlacement,
): Promise<void> {
  const { client, namespace, hub } = installation
  const [template] = hub.spec.volumeClaimTemplates ?? []
  if (!template) return
  const ref = { namespace, name: HUB_CLAIM }
  if ((abandonedHost ?? abandonedClass) !== undefined) await client.delete(claims, ref)
  await waitUntil(installation, async () =>
    (await client.get(claims, ref))?.metadata.deletionTimestamp
      ? `a pod still uses the claim ${HUB_CLAIM}`
      : undefined,
  )
  if (await client.get(claims, ref)) return
  const { apiVersion, kind } = claims
  await client.create(claims, { ...template, apiVersion, kind, metadata: { ...template.metadata, ...ref } })
}
