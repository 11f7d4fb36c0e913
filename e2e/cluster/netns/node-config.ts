// Renders a node's containerd, CNI, kubelet and kube-proxy configuration files.
import { stringify } from 'yaml'
import type { AddressBlock } from './addresses.ts'
import type { NodeLayout } from './layout.ts'

export const sandboxImage = 'docker.io/tributary/pause:dev'
export const containerdSocket = '/run/containerd/containerd.sock'
/** Pods that use this runtime handler load the Vulkan driver from their node's `driverFolder`. */
export const gpuRuntime = { handler: 'vulkan', driverFolder: '/srv/vulkan' }
/** containerd trusts the CA in HOST/ca.crt under this directory when it pulls from HOST. */
export const registryHostsFolder = '/var/lib/containerd/certs.d'
const cniPlugins = '/usr/lib/cni'
const DISK_EVICTION = { 'nodefs.available': '1%', 'imagefs.available': '1%' }

export interface ContainerdSettings {
  readonly cniFolder: string
  readonly snapshotter: 'overlayfs' | 'native'
}

export function containerdConfig(settings: ContainerdSettings): string {
  return `version = 2
root = "/var/lib/containerd"
state = "/run/containerd"
disabled_plugins = [
  "io.containerd.internal.v1.opt",
  "io.containerd.snapshotter.v1.aufs",
  "io.containerd.snapshotter.v1.btrfs",
  "io.containerd.snapshotter.v1.devmapper",
  "io.containerd.snapshotter.v1.zfs",
]

[grpc]
  address = "${containerdSocket}"

[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "${sandboxImage}"
  disable_apparmor = true
  restrict_oom_score_adj = true

[plugins."io.containerd.grpc.v1.cri".registry]
  config_path = "${registryHostsFolder}"

[plugins."io.containerd.grpc.v1.cri".cni]
  bin_dir = "${cniPlugins}"
  conf_dir = "${settings.cniFolder}"

[plugins."io.containerd.grpc.v1.cri".containerd]
  snapshotter = "${settings.snapshotter}"

[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
  runtime_type = "io.containerd.runc.v2"

[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
  SystemdCgroup = false

[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.${gpuRuntime.handler}]
  runtime_type = "io.containerd.runc.v2"

[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.${gpuRuntime.handler}.options]
  BinaryName = "${import.meta.dirname}/gpu-runtime.sh"
`
}

/** Uses routed veth pairs. A bridge would require bridge netfilter to pass Service replies to the node's NAT. */
export function podNetwork(node: NodeLayout): string {
  return JSON.stringify(
    {
      cniVersion: '0.4.0',
      name: 'pods',
      plugins: [
        {
          type: 'ptp',
          ipMasq: node.node.role === 'edge',
          ipam: {
            type: 'host-local',
            ranges: [[{ subnet: node.podRange }]],
            routes: [{ dst: '0.0.0.0/0' }],
            dataDir: '/run/cni-addresses',
          },
        },
        { type: 'portmap', capabilities: { portMappings: true }, snat: true },
      ],
    },
    undefined,
    2,
  )
}

export function kubeletConfig(node: NodeLayout, credentialsFolder: string, settings: object = {}): string {
  return stringify({
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    address: node.address,
    authentication: {
      anonymous: { enabled: false },
      webhook: { enabled: true },
      x509: { clientCAFile: `${credentialsFolder}/ca.crt` },
    },
    authorization: { mode: 'Webhook' },
    tlsCertFile: `${node.configFolder}/kubelet.crt`,
    tlsPrivateKeyFile: `${node.configFolder}/kubelet.key`,
    containerRuntimeEndpoint: `unix://${containerdSocket}`,
    cgroupDriver: 'cgroupfs',
    cgroupRoot: node.cgroup,
    failCgroupV1: false,
    failSwapOn: false,
    healthzPort: 0,
    // The cluster has no DNS. Without this, pods would inherit the host's resolver.
    resolvConf: '',
    // A short lease is renewed often, so an unresponsive node is detected quickly.
    nodeLeaseDurationSeconds: 20,
    nodeStatusUpdateFrequency: '5s',
    nodeStatusReportFrequency: '1m',
    // Disable image garbage collection, because there is no registry to pull a deleted image from.
    imageGCHighThresholdPercent: 100,
    imageGCLowThresholdPercent: 99,
    evictionHard: { 'memory.available': '50Mi', ...DISK_EVICTION },
    logging: { format: 'text' },
    ...limitPods(node),
    ...settings,
  })
}

/** The kubelet would compare the small node's memory with what the whole machine uses, so it must not evict. */
function limitPods({ node: { memory } }: NodeLayout): object {
  if (!memory) return {}
  const reserved = `${String(memory.totalMiB - memory.podsMiB)}Mi`
  return { systemReserved: { memory: reserved }, evictionHard: DISK_EVICTION }
}

export function kubeProxyConfig(node: NodeLayout, block: AddressBlock): string {
  return stringify({
    apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
    kind: 'KubeProxyConfiguration',
    mode: 'iptables',
    hostnameOverride: node.node.name,
    clusterCIDR: block.range,
    clientConnection: { kubeconfig: `${node.configFolder}/kube-proxy.kubeconfig` },
    healthzBindAddress: `${node.address}:10256`,
    metricsBindAddress: '127.0.0.1:10249',
    iptables: { masqueradeAll: true },
    // Conntrack limits are host-wide and cannot be set from a namespace.
    conntrack: { maxPerCore: 0, min: 0, tcpEstablishedTimeout: '0s', tcpCloseWaitTimeout: '0s' },
  })
}
