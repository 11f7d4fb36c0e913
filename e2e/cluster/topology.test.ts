import { describe, expect, it } from 'vitest'
import { defaultTopology, nodeLabels, nodeTaints, validateTopology, type Topology } from './topology.ts'

const cloud = { name: 'cloud-1', role: 'cloud' } as const
const edge = { name: 'edge-a1', role: 'edge', zone: 'zone-a' } as const

describe('defaultTopology', () => {
  it('is valid', () => {
    expect(validateTopology(defaultTopology)).toBeUndefined()
  })

  it('has one cloud node and two zones with two edge nodes each', () => {
    const zones = Object.groupBy(defaultTopology.nodes, (node) => node.zone ?? 'cloud')
    expect(Object.entries(zones).map(([zone, nodes]) => [zone, nodes?.length])).toEqual([
      ['cloud', 1],
      ['zone-a', 2],
      ['zone-b', 2],
    ])
  })
})

describe('node labels and taints', () => {
  it('gives an edge node the role label, zone label and NoSchedule taint', () => {
    expect(nodeLabels(edge)).toMatchObject({
      'node-role.kubernetes.io/edge': '',
      'topology.kubernetes.io/zone': 'zone-a',
    })
    expect(nodeTaints(edge)).toEqual([{ key: 'node-role.kubernetes.io/edge', effect: 'NoSchedule' }])
  })

  it('gives a cloud node no taint and no zone', () => {
    expect(nodeTaints(cloud)).toEqual([])
    expect(nodeLabels(cloud)).not.toHaveProperty(['topology.kubernetes.io/zone'])
  })
})

describe('validateTopology', () => {
  const nodes = (...list: Topology['nodes']): Topology => ({ nodes: list, nodeMonitorGraceSeconds: 20 })
  const many = Array.from({ length: 29 }, (_, index) => ({
    name: `node-${String(index)}`,
    role: 'cloud' as const,
  }))

  it.each([
    {
      name: 'a duplicate node name',
      topology: nodes(cloud, edge, edge),
      want: 'duplicate name "edge-a1"',
    },
    {
      name: 'an upper-case name',
      topology: nodes(cloud, { ...edge, name: 'Edge' }),
      want: 'invalid name "Edge"',
    },
    {
      name: 'a name with a slash',
      topology: nodes(cloud, { ...edge, name: 'a/b' }),
      want: 'invalid name "a/b"',
    },
    { name: 'more nodes than addresses', topology: nodes(...many), want: '29 are too many' },
    {
      name: 'an edge node in first position',
      topology: nodes(edge, cloud),
      want: 'first node must be a cloud node',
    },
    { name: 'an empty node list', topology: nodes(), want: 'first node must be a cloud node' },
    {
      name: 'a grace period below 10 seconds',
      topology: { ...nodes(cloud), nodeMonitorGraceSeconds: 1 },
      want: 'at least 10',
    },
  ])('rejects $name', ({ topology, want }) => {
    expect(validateTopology(topology)).toContain(want)
  })
})
