// Tests the lifecycle of a netns cluster. Uses a separate cluster name, so other clusters are unaffected.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { stringify } from 'yaml'
import { ensureBusyboxArchive, busyboxReference } from '#build/images/busybox.ts'
import type { Cluster } from './cluster.ts'
import { listClusterResources } from './netns/cleanup.ts'
import { netnsLayout } from './netns/layout.ts'
import { netnsProvider } from './netns/provider.ts'
import { killProcess } from './process-record.ts'
import { toolCacheFolder } from '#build/common/paths.ts'
import { silentProgress } from '#build/common/progress.ts'
import { CommandError } from '#build/common/run.ts'
import { toolPath } from '#build/tools/tools.ts'
import { edgeRoleLabel, type Topology } from './topology.ts'
import { waitFor } from './wait.ts'

const name = 'netns-e2e'
const topology: Topology = {
  nodes: [
    { name: 'cloud-1', role: 'cloud' },
    { name: 'edge-a1', role: 'edge', zone: 'zone-a' },
    { name: 'edge-b1', role: 'edge', zone: 'zone-b' },
  ],
  nodeMonitorGraceSeconds: 20,
}
const edges = ['edge-a1', 'edge-b1']
const layout = netnsLayout(name)
const settings = {
  name,
  topology,
  progress: silentProgress,
  toolCacheFolder,
}
const nothing = { processes: [], links: [], namespaces: [], controlGroups: [], mounts: [], files: [] }
const unavailable = await netnsProvider.unavailable()

describe.skipIf(unavailable !== undefined)(`netns cluster (${unavailable ?? 'available'})`, () => {
  let cluster: Cluster

  beforeAll(async () => {
    await netnsProvider.down(settings)
    cluster = await netnsProvider.up(settings)
    await cluster.loadImage(await ensureBusyboxArchive())
    const pages = await mkdtemp(path.join(os.tmpdir(), 'tributary-pages-'))
    for (const node of edges) {
      const page = path.join(pages, node)
      await writeFile(page, `data of ${node}\n`)
      await cluster.copyToNode(node, page, '/srv/tributary/data/index.html')
    }
    await rm(pages, { recursive: true })
    await cluster.kubectl(['apply', '--filename=-'], { input: workloads() })
    await cluster.kubectl(['rollout', 'status', 'deployment/cloud', '--timeout=120s'])
    await cluster.kubectl(['rollout', 'status', 'daemonset/edge', '--timeout=120s'])
  })

  afterAll(async () => {
    await netnsProvider.down(settings)
  })

  it('gives edge nodes the role label, zone label and taint', async () => {
    const selector = `--selector=${edgeRoleLabel},topology.kubernetes.io/zone=zone-b`
    const found = await cluster.kubectl([
      'get',
      'nodes',
      selector,
      '--output=jsonpath={.items[*].metadata.name}',
    ])
    const taints = await cluster.kubectl([
      'get',
      'node',
      'edge-b1',
      '--output=jsonpath={.spec.taints[*].key}',
    ])
    expect([found, taints]).toEqual(['edge-b1', edgeRoleLabel])
  })

  it("serves each node's own files on its hostPort", async () => {
    for (const node of edges) {
      expect(await get(`http://${cluster.nodeAddress(node)}:8088/`)).toBe(`data of ${node}\n`)
    }
    expect(await cluster.execOnNode('edge-a1', ['cat', '/srv/tributary/data/index.html'])).toBe(
      'data of edge-a1\n',
    )
  })

  it('lets edge pods reach a cloud Service by NodePort, but not by cluster IP', async () => {
    const nodePort = `http://${cluster.nodeAddress('cloud-1')}:30844/`
    expect(await fetchInPodWithRetry('edge-a1', nodePort)).toBe('cloud\n')
    const clusterAddress = `http://${await serviceAddress()}/`
    await expect(fetchInPod('edge-a1', clusterAddress)).rejects.toThrow(CommandError)
  })

  it('lets cloud pods reach Services and the API server', async () => {
    expect(await fetchInPodWithRetry('cloud-1', `http://${await serviceAddress()}/`)).toBe('cloud\n')
    const connect = '/bin/busybox nc -w 5 "$KUBERNETES_SERVICE_HOST" "$KUBERNETES_SERVICE_PORT" < /dev/null'
    await execInPod('cloud-1', ['sh', '-c', connect])
  })

  it('mounts hub tokens whose node and pod a TokenReview can identify', async () => {
    const token = await execInPod('edge-a1', ['cat', '/var/run/secrets/tributary/token'])
    const review = {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenReview',
      spec: { token, audiences: ['tributary-hub'] },
    }
    const answer = await cluster.kubectl(['create', '--filename=-', '--output=json'], {
      input: JSON.stringify(review),
    })
    const { status } = JSON.parse(answer) as { status: { user: { extra: Record<string, string[]> } } }
    expect(status).toMatchObject({ authenticated: true, audiences: ['tributary-hub'] })
    expect(status.user.extra['authentication.kubernetes.io/node-name']).toEqual(['edge-a1'])
    expect(status.user.extra['authentication.kubernetes.io/pod-name']).toEqual([await getPodName('edge-a1')])
  })

  it("rejects a workload's request unless RBAC allows it", async () => {
    const asWorkload = ['auth', 'can-i', 'list', 'pods', '--as=system:serviceaccount:default:default']
    await expect(cluster.kubectl(asWorkload)).rejects.toThrow(CommandError)
  })

  it('shows the logs of a pod', async () => {
    expect(await cluster.kubectl(['logs', await getPodName('edge-b1')])).toContain('serving edge-b1')
  })

  it('keeps the pods of a disconnected node running while the node is Unknown, until it reconnects', async () => {
    const running = await listTasks('edge-a1')
    await cluster.disconnectNode('edge-a1')
    await waitForReadyStatus('edge-a1', 'Unknown')
    expect(await listTasks('edge-a1')).toEqual(running)
    await expect(
      fetch(`http://${cluster.nodeAddress('edge-a1')}:8088/`, { signal: AbortSignal.timeout(2000) }),
    ).rejects.toThrow()
    await cluster.reconnectNode('edge-a1')
    await waitForReadyStatus('edge-a1', 'True')
    expect(await listTasks('edge-a1')).toEqual(running)
    expect(await get(`http://${cluster.nodeAddress('edge-a1')}:8088/`)).toBe('data of edge-a1\n')
  })

  it('keeps pods serving while their kubelet is stopped', async () => {
    await cluster.stopKubelet('edge-b1')
    await waitForReadyStatus('edge-b1', 'Unknown')
    expect(await get(`http://${cluster.nodeAddress('edge-b1')}:8088/`)).toBe('data of edge-b1\n')
    await cluster.startKubelet('edge-b1')
    await waitForReadyStatus('edge-b1', 'True')
  })

  it('restarts crashed components on the next `up` without recreating pods', async () => {
    const before = await cluster.kubectl(['get', 'pods', '--output=jsonpath={.items[*].metadata.uid}'])
    for (const process of ['kube-apiserver', 'edge-a1.containerd', 'edge-b1.kubelet']) {
      await killProcess(layout.recordsFolder, process)
    }
    expect(await netnsProvider.attach(name)).toBeUndefined()
    cluster = await netnsProvider.up(settings)
    expect(await cluster.kubectl(['get', 'pods', '--output=jsonpath={.items[*].metadata.uid}'])).toBe(before)
    expect(await get(`http://${cluster.nodeAddress('edge-a1')}:8088/`)).toBe('data of edge-a1\n')
    expect(await netnsProvider.attach(name)).toBeDefined()
  })

  it('rejects `up` with a different topology', async () => {
    const other = { ...topology, nodes: topology.nodes.slice(0, 2) }
    await expect(netnsProvider.up({ ...settings, topology: other })).rejects.toThrow(
      /a different topology; take it down/,
    )
  })

  it("leaves no process, link, namespace, cgroup, mount or file after `down`, and spares a user's process", async () => {
    const before = await listClusterResources(layout)
    for (const [kind, found] of Object.entries(before)) expect([kind, found]).not.toEqual([kind, []])
    // A killed `up` leaves its commands behind. This one outlives the API server, because it waits for input.
    const command = spawn(toolPath('kubectl'), [
      `--kubeconfig=${cluster.kubeconfig}`,
      'create',
      '--filename=-',
    ])
    const reader = spawn('tail', ['--follow', layout.auditLog], { stdio: 'ignore' })
    onTestFinished(() => {
      command.kill('SIGKILL')
      reader.kill('SIGKILL')
    })
    await netnsProvider.down(settings)
    expect(await listClusterResources(layout)).toEqual({
      ...nothing,
      processes: [`tail --follow ${layout.auditLog}`],
    })
    reader.kill('SIGKILL')
    await once(reader, 'exit')
  })

  it('cleans up completely after `up` was killed midway', async () => {
    const main = path.join(import.meta.dirname, 'main.ts')
    const up = spawn(process.execPath, [main, 'up', '--provider=netns', `--name=${name}`], {
      stdio: 'ignore',
    })
    const ended = new Promise((resolve) => up.once('exit', resolve))
    await sleep(6000)
    up.kill('SIGKILL')
    await ended
    await netnsProvider.down(settings)
    expect(await listClusterResources(layout)).toEqual(nothing)
  })

  async function getPodName(node: string): Promise<string> {
    const selector = ['--selector=app', `--field-selector=spec.nodeName=${node}`]
    return cluster.kubectl(['get', 'pods', ...selector, '--output=jsonpath={.items[0].metadata.name}'])
  }

  async function execInPod(node: string, command: string[]): Promise<string> {
    return cluster.kubectl(['exec', await getPodName(node), '--', '/bin/busybox', ...command])
  }

  async function fetchInPod(node: string, url: string): Promise<string> {
    // BusyBox's `wget -T` crashes, so use `timeout` instead.
    return execInPod(node, ['timeout', '5', '/bin/busybox', 'wget', '-q', '-O-', url])
  }

  /** Retries fetchInPod, because Service rules may reach the nodes after the pods are ready. */
  async function fetchInPodWithRetry(node: string, url: string): Promise<string> {
    return waitFor({ what: `a response from ${url}`, timeoutMs: 60_000 }, () => fetchInPod(node, url))
  }

  /** Lists the node's running containers and their pids. */
  async function listTasks(node: string): Promise<string[]> {
    const listed = await cluster.execOnNode(node, ['ctr', '--namespace', 'k8s.io', 'tasks', 'list'])
    const running = listed.split('\n').filter((line) => line.includes('RUNNING'))
    expect(running.length).toBeGreaterThan(0)
    return running.sort()
  }

  async function serviceAddress(): Promise<string> {
    return cluster.kubectl(['get', 'service', 'cloud', '--output=jsonpath={.spec.clusterIP}'])
  }

  async function waitForReadyStatus(node: string, wanted: string): Promise<void> {
    const query = `--output=jsonpath={.status.conditions[?(@.type=="Ready")].status}`
    await waitFor({ what: `${node} to be Ready=${wanted}`, timeoutMs: 120_000, intervalMs: 500 }, async () =>
      (await cluster.kubectl(['get', 'node', node, query])) === wanted ? true : undefined,
    )
  }
})

async function get(url: string): Promise<string> {
  return waitFor({ what: `a response from ${url}`, timeoutMs: 30_000 }, async () => {
    const response = await fetch(url, { signal: AbortSignal.timeout(5000) })
    return response.text()
  })
}

function workloads(): string {
  const token = { serviceAccountToken: { audience: 'tributary-hub', expirationSeconds: 600, path: 'token' } }
  const serve = (what: string): string[] => [
    'sh',
    '-c',
    `echo serving ${what} && exec /bin/busybox httpd -f -v -p 8080 -h /data`,
  ]
  const container = { name: 'web', image: busyboxReference, imagePullPolicy: 'Never' }
  const edge = {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name: 'edge' },
    spec: {
      selector: { matchLabels: { app: 'edge' } },
      template: {
        metadata: { labels: { app: 'edge' } },
        spec: {
          dnsPolicy: 'Default',
          nodeSelector: { [edgeRoleLabel]: '' },
          tolerations: [{ key: edgeRoleLabel, operator: 'Exists' }],
          containers: [
            {
              ...container,
              args: serve('$NODE'),
              env: [{ name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
              ports: [{ containerPort: 8080, hostPort: 8088 }],
              volumeMounts: [
                { name: 'data', mountPath: '/data', readOnly: true },
                { name: 'token', mountPath: '/var/run/secrets/tributary' },
              ],
            },
          ],
          volumes: [
            { name: 'data', hostPath: { path: '/srv/tributary/data' } },
            { name: 'token', projected: { sources: [token] } },
          ],
        },
      },
    },
  }
  const cloud = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'cloud' },
    spec: {
      selector: { matchLabels: { app: 'cloud' } },
      template: {
        metadata: { labels: { app: 'cloud' } },
        spec: {
          dnsPolicy: 'Default',
          containers: [
            {
              ...container,
              args: [
                'sh',
                '-c',
                'echo cloud > /data/index.html && exec /bin/busybox httpd -f -p 8080 -h /data',
              ],
              volumeMounts: [{ name: 'data', mountPath: '/data' }],
            },
          ],
          volumes: [{ name: 'data', emptyDir: {} }],
        },
      },
    },
  }
  const service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'cloud' },
    spec: {
      type: 'NodePort',
      selector: { app: 'cloud' },
      ports: [{ port: 80, targetPort: 8080, nodePort: 30844 }],
    },
  }
  return [edge, cloud, service].map((object) => stringify(object)).join('---\n')
}
