import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { addressBlock } from './addresses.ts'
import { defaultTopology } from '../topology.ts'
import { netnsLayout, nodeLayouts } from './layout.ts'
import { containerdConfig, kubeletConfig, kubeProxyConfig, podNetwork } from './node-config.ts'

const block = addressBlock(2)
const [cloud, edge] = nodeLayouts(netnsLayout('default'), defaultTopology.nodes, block)

describe('node configuration', () => {
  it('masquerades pod traffic on edge nodes only', () => {
    const masquerades = [cloud!, edge!].map(
      (node) => (JSON.parse(podNetwork(node)) as { plugins: { ipMasq?: boolean }[] }).plugins[0]?.ipMasq,
    )
    expect(masquerades).toEqual([false, true])
  })

  it('gives the kubelet its own cgroup and disables anonymous access', () => {
    expect(parse(kubeletConfig(edge!, '/credentials'))).toMatchObject({
      cgroupRoot: edge!.cgroup,
      authentication: { anonymous: { enabled: false } },
      authorization: { mode: 'Webhook' },
      failCgroupV1: false,
      imageGCHighThresholdPercent: 100,
    })
  })

  it('sets the node name and cluster CIDR for kube-proxy', () => {
    expect(parse(kubeProxyConfig(cloud!, block))).toMatchObject({
      hostnameOverride: 'cloud-1',
      clusterCIDR: block.range,
    })
  })

  it('configures containerd with the requested snapshotter', () => {
    expect(containerdConfig({ cniFolder: '/cni', snapshotter: 'native' })).toContain('snapshotter = "native"')
  })
})
