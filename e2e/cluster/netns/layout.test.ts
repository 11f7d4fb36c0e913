import { describe, expect, it } from 'vitest'
import { addressBlock } from './addresses.ts'
import { checkoutDigest } from '#build/common/paths.ts'
import { defaultTopology } from '../topology.ts'
import { netnsLayout, nodeLayouts, nodeLocalPath } from './layout.ts'

const layout = netnsLayout('default')
const nodes = nodeLayouts(layout, defaultTopology.nodes, addressBlock(3))

describe('netnsLayout', () => {
  it('derives different names for different checkouts and clusters', () => {
    const digests = [checkoutDigest('a', '/one'), checkoutDigest('a', '/two'), checkoutDigest('b', '/one')]
    expect(new Set(digests).size).toBe(3)
  })

  it("keeps interface names within the kernel's 15-character limit", () => {
    const names = [layout.bridge, `${layout.vethPrefix}27`]
    expect(names.filter((name) => name.length > 15)).toEqual([])
  })

  it('gives each node a unique namespace, veth, cgroup and address', () => {
    for (const key of ['netns', 'veth', 'cgroup', 'address', 'podRange', 'privateRoot'] as const) {
      expect([key, new Set(nodes.map((node) => node[key])).size]).toEqual([key, nodes.length])
    }
  })
})

describe('nodeLocalPath', () => {
  const node = nodes[1]!

  it.each(['/srv/tributary/data', '/var/lib/tributary', '/run/x/../y'])(
    "maps %s into the node's private root",
    (folder) => {
      expect(nodeLocalPath(node, folder).startsWith(`${node.privateRoot}/`)).toBe(true)
    },
  )

  it.each(['/etc', '/srv', '/srv/../etc/passwd', 'srv/x', '/variable/x'])(
    'rejects %s, which is not node-local',
    (folder) => {
      expect(() => nodeLocalPath(node, folder)).toThrow(`path "${folder}"`)
    },
  )
})
