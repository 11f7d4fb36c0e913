// Address arithmetic. Each cluster gets one of sixteen /20 blocks in 10.89.0.0/16, split into the node network, the
// Service range and one pod range per node. netns/network.ts allocates the blocks.

export const blockCount = 16
const podRangeSize = 128

export interface AddressBlock {
  readonly index: number
  readonly range: string
  /** The host's address on the node network, where the API server listens. */
  readonly gateway: string
  readonly services: string
  /** Address of the `kubernetes` Service: the first in the Service range. */
  readonly kubernetesService: string
  /** Per-cluster loopback address, for components that only the host may reach. */
  readonly loopback: string
}

export function addressBlock(index: number): AddressBlock {
  if (!Number.isInteger(index) || index < 0 || index >= blockCount) {
    throw new Error(
      `invalid address block ${String(index)}: expected one of blocks 0 to ${String(blockCount - 1)}`,
    )
  }
  const third = index * 16
  return {
    index,
    range: `10.89.${String(third)}.0/20`,
    gateway: `10.89.${String(third)}.1`,
    services: `10.89.${String(third + 1)}.0/24`,
    kubernetesService: `10.89.${String(third + 1)}.1`,
    loopback: `127.89.${String(third)}.1`,
  }
}

export function nodeAddress(block: AddressBlock, nodeIndex: number): string {
  return `10.89.${String(block.index * 16)}.${String(11 + nodeIndex)}`
}

export function podRange(block: AddressBlock, nodeIndex: number): string {
  const offset = nodeIndex * podRangeSize
  return `10.89.${String(block.index * 16 + 2 + Math.floor(offset / 256))}.${String(offset % 256)}/25`
}

/** Ignores routes wider than /16. The block's own route is more specific, so it overrides them. */
export function overlapsBlock(route: string, block: AddressBlock): boolean {
  const [routeStart, routeLength] = parseRange(route)
  const [blockStart, blockLength] = parseRange(block.range)
  if (routeLength < 16) return false
  const common = Math.min(routeLength, blockLength)
  const mask = common === 0 ? 0 : (0xffffffff << (32 - common)) >>> 0
  return (routeStart & mask) === (blockStart & mask)
}

function parseRange(range: string): [start: number, length: number] {
  const [address = '', length = '32'] = range.split('/')
  const bytes = address.split('.').map(Number)
  const start = bytes.reduce((sum, byte) => sum * 256 + byte, 0)
  return [start >>> 0, Number(length)]
}
