// Runs the commands of the README's quick start verbatim, on a cluster that resembles a new K3s cluster.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { checkoutFolder } from '#build/common/paths.ts'
import { silentProgress } from '#build/common/progress.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { NAMESPACE } from '#e2e/product/install.ts'
import { clusterDown, clusterUp, imagesUp } from '#e2e/product/up.ts'
import { listMissingLines, parseBlocks, runCommand } from './guide.ts'
import { resembleK3s } from './k3s.ts'

const README = readFileSync(path.join(checkoutFolder, 'README.md'), 'utf8')
const BLOCKS = parseBlocks(README)
const TIMEOUT_MS = 5 * 60_000

const findBlock = (start: string): string =>
  BLOCKS.find(({ text }) => text.startsWith(start))?.text ?? 'false'
const findInline = (start: string): string => new RegExp(`\`(${start}.*?)\``).exec(README)?.[1] ?? 'false'

/** A line of the `console` block is a command, the indented rest of a command, or output. */
const SESSION = findBlock('$ kubectl get').split('\n')
const isCommand = (line: string): boolean => /^(\$ | )/.test(line)

export const QUICK_START = {
  start: findBlock('kubectl label node'),
  oneNodeFlag: findInline('--values '),
  inspect: SESSION.filter(isCommand).join('\n').replaceAll(/^\$ /gm, ''),
  shown: SESSION.filter((line) => !isCommand(line)),
  test: findInline('helm test '),
  cleanUp: findBlock('kubectl delete -k'),
  manifests: findBlock('kind: DeviceProfile'),
}

export const EDGE_NODES = /label node (.*) node-role/.exec(QUICK_START.start)?.[1]?.split(' ') ?? []

export const START_ON_ONE_NODE = QUICK_START.start
  .replace(EDGE_NODES.join(' '), EDGE_NODES[0] ?? '')
  .replace('--wait', `--wait ${QUICK_START.oneNodeFlag}`)

/** The end of the output of `runHelmTest`. */
export const PASSED = /^ok +On each node, a pod got the right predictions from v2\.\s+exit status 0\n$/m

/** The first node is the server. */
export async function startCluster(name: string, nodes: readonly string[]): Promise<Cluster> {
  // An interrupted run may have left its cluster, with the chart already installed.
  await clusterDown(silentProgress, name)
  const roles = nodes.map((node, index) => ({ name: node, role: index === 0 ? 'cloud' : 'edge' }) as const)
  const cluster = await clusterUp(silentProgress, { name, topology: { ...defaultTopology, nodes: roles } })
  await imagesUp(cluster, silentProgress)
  await resembleK3s(cluster)
  return cluster
}

export const runInCheckout = (cluster: Cluster, script: string): Promise<string> =>
  runCommand(script, checkoutFolder, cluster.kubeconfig)

/** Repeats the README's `kubectl get` and `curl`, as a user would, until they show what the README shows. */
export async function awaitShownOutput(cluster: Cluster): Promise<string> {
  return waitFor({ what: 'the output that the README shows', timeoutMs: TIMEOUT_MS }, async () => {
    const output = await runInCheckout(cluster, QUICK_START.inspect)
    const missing = listMissingLines(QUICK_START.shown, output)
    if (missing.length > 0) throw new Error(`${output}\nlacks:\n${missing.join('\n')}`)
    return output
  })
}

/** Returns Helm's output, and then its exit status in a last line. */
export const runHelmTest = (cluster: Cluster): Promise<string> =>
  runInCheckout(cluster, `status=0; ${QUICK_START.test} 2>&1 || status=$?; echo "exit status $status"`)

/** Lists leftovers: the Kubernetes objects of `helm test`, and the data and model files on the hub and the nodes. */
export async function listRemains(cluster: Cluster): Promise<string[]> {
  const kinds = 'tributary,all,configmaps,serviceaccounts,roles,rolebindings,clusterroles,clusterrolebindings'
  const objects = await cluster.kubectl(['get', kinds, `--namespace=${NAMESPACE}`, '--output=name'])
  const folders =
    '/var/lib/tributary-example /var/lib/tributary/models/*/ /var/lib/rancher/k3s/storage/hub/*/'
  const script = `find ${folders} -type f 2>/dev/null || true`
  const files = await Promise.all(
    cluster.nodes.map(({ name }) => cluster.execOnNode(name, ['sh', '-c', script])),
  )
  return [
    ...objects.split('\n').filter((name) => name.includes('helm-test')),
    ...files.flatMap((text) => text.split('\n').filter(Boolean)),
  ]
}
