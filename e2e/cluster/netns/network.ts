// Sets up the cluster network: a bridge on the host, and a namespace with a veth pair for each node.
// Edge pods are behind NAT: they can connect out, but are reachable only through hostPorts.
import { readdir } from 'node:fs/promises'
import { addressBlock, blockCount, overlapsBlock, type AddressBlock } from './addresses.ts'
import { run, tryRun } from '#build/common/run.ts'
import type { NetnsLayout, NodeLayout } from './layout.ts'

interface Link {
  readonly ifname: string
  readonly altnames?: readonly string[]
}

/** Claims an address block by adding an altname to the bridge. Altnames are unique, so clusters cannot collide. */
export async function ensureBridge(
  layout: NetnsLayout,
  blockIndex: number | undefined,
): Promise<AddressBlock> {
  const exists = (await listLinks()).some((link) => link.ifname === layout.bridge)
  if (!exists) await run('ip', ['link', 'add', 'name', layout.bridge, 'type', 'bridge'])
  const block = (await findClaimedBlock(layout)) ?? (await claimBlock(layout, blockIndex))
  await run('ip', ['address', 'replace', `${block.gateway}/24`, 'dev', layout.bridge])
  await run('ip', ['link', 'set', 'dev', layout.bridge, 'up'])
  return block
}

export async function ensureNodeNetwork(
  layout: NetnsLayout,
  block: AddressBlock,
  node: NodeLayout,
): Promise<void> {
  const route = await tryRun('ip', ['-n', node.netns, 'route', 'show', 'default', 'dev', 'eth0'])
  if (route === undefined || route === '') {
    await removeNodeNetwork(node)
    await run('ip', ['netns', 'add', node.netns])
    const inside = ['type', 'veth', 'peer', 'name', 'eth0', 'netns', node.netns]
    await run('ip', ['link', 'add', 'name', node.veth, 'master', layout.bridge, ...inside])
    await run('ip', ['-n', node.netns, 'link', 'set', 'dev', 'lo', 'up'])
    await run('ip', ['-n', node.netns, 'address', 'add', `${node.address}/24`, 'dev', 'eth0'])
    await run('ip', ['-n', node.netns, 'link', 'set', 'dev', 'eth0', 'up'])
    await run('nsenter', [`--net=${node.netnsPath}`, 'sh', '-c', 'echo 1 > /proc/sys/net/ipv4/ip_forward'])
    // Add the default route last, because its presence marks the setup as complete.
    await run('ip', ['-n', node.netns, 'route', 'add', 'default', 'via', block.gateway])
  }
  await setLinkUp(node)
}

/** Lets the cloud nodes and the host reach all cloud pods. The API server runs on the host and calls webhooks. */
export async function ensureCloudRoutes(nodes: readonly NodeLayout[]): Promise<void> {
  const cloud = nodes.filter((node) => node.node.role === 'cloud')
  for (const node of cloud) {
    await run('ip', ['route', 'replace', node.podRange, 'via', node.address])
    for (const other of cloud.filter((one) => one !== node)) {
      await run('ip', ['-n', other.netns, 'route', 'replace', node.podRange, 'via', node.address])
    }
  }
}

export async function setLinkDown(node: NodeLayout): Promise<void> {
  await run('ip', ['link', 'set', 'dev', node.veth, 'down'])
}

export async function setLinkUp(node: NodeLayout): Promise<void> {
  await run('ip', ['link', 'set', 'dev', node.veth, 'up'])
}

async function removeNodeNetwork(node: NodeLayout): Promise<void> {
  await tryRun('ip', ['link', 'delete', 'dev', node.veth])
  await tryRun('ip', ['netns', 'delete', node.netns])
}

export async function listNetworkResources(
  layout: NetnsLayout,
): Promise<{ links: string[]; namespaces: string[] }> {
  const links = (await listLinks())
    .map((link) => link.ifname)
    .filter((name) => name === layout.bridge || name.startsWith(layout.vethPrefix))
  const listed = await run('ip', ['netns', 'list'])
  const namespaces = listed
    .split('\n')
    .map((line) => line.split(' ')[0] ?? '')
    .filter((name) => name.startsWith(layout.netnsPrefix))
  return { links, namespaces }
}

export async function removeNetwork(layout: NetnsLayout): Promise<void> {
  const { links, namespaces } = await listNetworkResources(layout)
  for (const link of links) await tryRun('ip', ['link', 'delete', 'dev', link])
  for (const namespace of namespaces) await run('ip', ['netns', 'delete', namespace])
  await unmountNetnsDir()
}

/** `ip netns add` leaves a bind mount on /run/netns. The mount cannot be removed while it is in use. */
async function unmountNetnsDir(): Promise<void> {
  const names = await readdir('/run/netns').catch(() => ['unknown'])
  if (names.length === 0) await tryRun('umount', ['/run/netns'])
}

async function claimBlock(layout: NetnsLayout, blockIndex: number | undefined): Promise<AddressBlock> {
  const routes = await listHostRoutes()
  const first = blockIndex ?? Number.parseInt(layout.cgroup.slice(-2), 16) % blockCount
  const candidates = Array.from({ length: blockIndex === undefined ? blockCount : 1 }, (_, step) =>
    addressBlock((first + step) % blockCount),
  )
  for (const block of candidates) {
    if (routes.some((route) => overlapsBlock(route, block))) continue
    const taken = await tryRun('ip', [
      'link',
      'property',
      'add',
      'dev',
      layout.bridge,
      'altname',
      blockName(block),
    ])
    if (taken !== undefined) return block
  }
  const ranges = candidates.map((block) => block.range).join(', ')
  throw new Error(
    `no free address block for cluster "${layout.clusterName}": other interfaces or clusters use ${ranges}; take one of them down`,
  )
}

async function findClaimedBlock(layout: NetnsLayout): Promise<AddressBlock | undefined> {
  const bridge = (await listLinks()).find((link) => link.ifname === layout.bridge)
  const names = bridge?.altnames ?? []
  return Array.from({ length: blockCount }, (_, index) => addressBlock(index)).find((block) =>
    names.includes(blockName(block)),
  )
}

async function listHostRoutes(): Promise<string[]> {
  const routes = JSON.parse(await run('ip', ['-json', '-4', 'route', 'show', 'table', 'all'])) as {
    dst?: string
  }[]
  return routes.map((route) => route.dst ?? '').filter((destination) => /^\d+\./.test(destination))
}

async function listLinks(): Promise<Link[]> {
  return JSON.parse(await run('ip', ['-json', 'link', 'show'])) as Link[]
}

function blockName(block: AddressBlock): string {
  return `tributary-block-${String(block.index)}`
}
