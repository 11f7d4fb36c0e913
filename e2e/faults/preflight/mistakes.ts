// Ten mistakes of an installation. Each has the reason that preflight must name, and a way to repair it.
import path from 'node:path'
import { run } from '#build/common/run.ts'
import { imageArchive } from '#build/images/build.ts'
import { toImageArchitecture } from '#build/images/platform.ts'
import { toolPath } from '#build/tools/tools.ts'
import { parseQuantity } from '#crds/common/quantity.ts'
import type { PreflightReason } from '#crds/problems/preflight.ts'
import { sandboxImage } from '#e2e/cluster/netns/node-config.ts'
import { hubAddress, listObjects } from '#e2e/product/install.ts'
import type { PreflightSite } from '#e2e/product/preflight-scenario.ts'
import { sumBy } from '#util/sum.ts'
import type { Node, Pod } from '#operator/kube/resources.ts'

type Step = (site: PreflightSite, node: string, printed: string) => Promise<unknown>

export interface Mistake {
  readonly reason: PreflightReason
  readonly seed: Step
  /** Runs the printed command. */
  readonly fix?: Step
  /** Repairs a mistake whose command cannot work on the test cluster, or only helps to find the cause. */
  readonly undo?: Step
}

const ARCHITECTURE = toImageArchitecture(process.arch)
const CAMPAIGNS_DIR = '/var/lib/tributary-campaigns'
const IMAGES = 'ctr --namespace k8s.io images'

const onNode =
  (getCommand: (site: PreflightSite) => string): Step =>
  (site, node) =>
    site.onNode(node, getCommand(site))
const runPrinted: Step = (site, node, printed) => site.onNode(node, printed)

/** Runs the printed command on this machine, with an editor that applies a sed script. */
const runHere =
  (edit = ''): Step =>
  ({ cluster }, _, printed) => {
    const script = `PATH=${path.dirname(toolPath('kubectl'))}:$PATH; edit() { sed -i '${edit}' "$@"; }; ${printed}`
    return run('sh', ['-c', script], { environment: { KUBECONFIG: cluster.kubeconfig, EDITOR: 'edit' } })
  }

const toHub = ({ cluster }: PreflightSite): string =>
  `-p tcp -d ${hubAddress(cluster).replace(':', ' --dport ')}`
const redirect = (site: PreflightSite, action: string): string =>
  `iptables -t nat ${action} PREROUTING ${toHub(site)} -j REDIRECT --to-ports 9443`

const awaitReady = ({ cluster }: PreflightSite, node: string, status: string): Promise<string> =>
  cluster.kubectl(['wait', `node/${node}`, `--for=condition=Ready=${status}`, '--timeout=110s'])

/** Starts a pod that requests all but 200 MiB of the memory that is left on the node. */
const reserveMemory: Step = async ({ cluster, namespace }, node) => {
  const [found] = await listObjects<Node>(cluster, 'nodes', `--field-selector=metadata.name=${node}`)
  const pods = await listObjects<Pod>(cluster, 'pods', '-A', `--field-selector=spec.nodeName=${node}`)
  const containers = pods.flatMap(({ spec }) => spec?.containers ?? [])
  const requested = sumBy(containers, ({ resources }) => parseQuantity(resources?.requests?.['memory']) ?? 0)
  const memory = String(
    (parseQuantity(found?.status?.allocatable?.['memory']) ?? 0) - requested - 200 * 2 ** 20,
  )
  const container = { name: 'other', image: sandboxImage, resources: { requests: { memory } } }
  const spec = { nodeName: node, containers: [container] }
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'other', namespace }, spec }
  await cluster.kubectl(['apply', '--filename=-'], { input: JSON.stringify(pod) })
  await cluster.kubectl(['wait', 'pod/other', `--namespace=${namespace}`, '--for=condition=Ready'])
}

/** The mistakes of one wave are on different nodes. */
export const WAVES: readonly (readonly Mistake[])[] = [
  [
    {
      reason: 'ImageUnusable',
      seed: async (site, node) => {
        const archive = `/srv/edge-agent-0.0.0-${ARCHITECTURE}.tar`
        await site.cluster.copyToNode(node, imageArchive('edge-agent', ARCHITECTURE), archive)
        await site.onNode(node, `${IMAGES} rm $(${IMAGES} ls -q | grep edge-agent)`)
      },
      fix: runPrinted,
    },
    {
      reason: 'HubUnreachable',
      seed: onNode((site) => `iptables -I FORWARD ${toHub(site)} -j DROP`),
      fix: runPrinted,
    },
    { reason: 'DataDenied', seed: onNode(({ dataFile }) => `chmod 600 ${dataFile}`), fix: runPrinted },
  ],
  [
    {
      reason: 'DataMissing',
      seed: onNode(({ dataFile }) => `rm -r ${path.dirname(dataFile)}`),
      fix: runPrinted,
    },
    {
      reason: 'ColumnsMissing',
      seed: onNode(({ dataFile }) => `sed -i 1s/label/digit/ ${dataFile}`),
      fix: runHere('$a\\      rename: { digit: label }'),
    },
    {
      reason: 'HubUntrusted',
      seed: onNode((site) =>
        [
          'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=tributary-hub -keyout tls.key -out tls.crt',
          '{ openssl s_server -accept 9443 -key tls.key -cert tls.crt -www </dev/null >/dev/null 2>&1 & echo $! >tls.pid; }',
          redirect(site, '-I'),
        ].join(' && '),
      ),
      undo: onNode((site) => `${redirect(site, '-D')} && kill $(cat tls.pid)`),
    },
  ],
  [
    {
      reason: 'NodeMemoryLow',
      seed: reserveMemory,
      fix: runHere('$a\\  template: { resources: { requests: { memory: 192Mi }, limits: { memory: 1Gi } } }'),
    },
    {
      reason: 'DiskLow',
      seed: onNode(() => `mkdir -p ${CAMPAIGNS_DIR} && mount -t tmpfs -o size=64k full ${CAMPAIGNS_DIR}`),
      undo: onNode(() => `umount --lazy ${CAMPAIGNS_DIR}`),
    },
    {
      reason: 'NodeOffline',
      seed: (site, node) => site.cluster.stopKubelet(node).then(() => awaitReady(site, node, 'Unknown')),
      undo: (site, node) => site.cluster.startKubelet(node).then(() => awaitReady(site, node, 'True')),
    },
  ],
  [
    {
      reason: 'PodSecurity',
      seed: ({ cluster, namespace }) =>
        cluster.kubectl([
          'label',
          '--overwrite',
          'namespace',
          namespace,
          'pod-security.kubernetes.io/enforce=baseline',
        ]),
      fix: runHere(),
    },
  ],
]
