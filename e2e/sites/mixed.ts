// A federation of three kinds of participants: a cluster node, a process in a bare network namespace, and the site
// chart's pod. A local run with three nodes of the same names is its reference.
import { mkdir, mkdtempDisposable, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { parse, parseAllDocuments } from 'yaml'
import { run } from '#build/common/run.ts'
import { helm } from '#charts/testing/helm.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { edgeNodes, hubAddress, namespaceManifest, cloudNode } from '#e2e/product/install.ts'
import { deleteNamespace } from '#e2e/product/campaign-namespace.ts'
import { waitForCompletion, waitForRollout } from '#e2e/product/campaign-status.ts'
import { checkoutFolder } from '#build/common/paths.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { startSite } from './site.ts'
import { netnsLayout } from '../cluster/netns/layout.ts'
import { eventually, runCli } from './center.ts'
import {
  WARD_MODEL,
  WARD_PATH,
  createVisits,
  toModelFile,
  toResource,
  wardCampaign,
  wardModel,
  wardProfile,
} from './manifests.ts'

const NAMESPACE = 'e2e-sites'
const RESTRICTED = 'e2e-clinic'
const VOLUMES = '/var/lib/e2e-clinic'
const POLICY = { approval: 'Automatic', datasets: { visits: { allow: ['Training', 'Survey', 'Preflight'] } } }
const MEMBER = 'kubernetes.io/hostname'
const TIMEOUT_MS = 600_000

export interface Trained {
  readonly model: Buffer
  readonly epsilon: number | undefined
}

export interface MixedFederation extends AsyncDisposable {
  readonly cli: (...args: string[]) => Promise<string>
  /** Returns the result with sites, and that of the reference. */
  readonly train: (
    name: string,
    scale: 'Standard' | 'None',
    spec?: object,
    budget?: object,
  ) => Promise<[Trained, Trained]>
}

export async function startMixedFederation(cluster: Cluster): Promise<MixedFederation> {
  await using stack = new AsyncDisposableStack()
  const { path: folder } = stack.use(await mkdtempDisposable(join(tmpdir(), 'tributary-sites-')))
  const names = [edgeNodes(cluster)[0] ?? '', 'bare', 'clinic'] as const
  const dataOf = (name: string): string => join(folder, 'campaign/data', name, basename(WARD_PATH))
  for (const [seed, name] of names.entries()) {
    await mkdir(dirname(dataOf(name)), { recursive: true })
    await writeFile(dataOf(name), createVisits(seed))
  }
  await removeObjects(cluster)
  stack.defer(() => removeObjects(cluster))
  await cluster.copyToNode(names[0], dataOf(names[0]), WARD_PATH)
  const cli = (...args: string[]) => runCli(...args, `--kubeconfig=${cluster.kubeconfig}`)
  const center = { hub: hubAddress(cluster), trust: (await cli('keys', 'fingerprint')).trim() }
  const flags = [`--dataset=visits=${dataOf('bare')}`, `--namespace=${NAMESPACE}`, `--label=${MEMBER}=bare`]
  const bare = await startSite({
    ...center,
    name: 'bare',
    folder,
    flags,
    policy: POLICY,
    prefix: await addNamespace(cluster, stack),
  })
  stack.defer(() => bare.program.kill())
  const clinic = await installSiteChart(cluster, center, dataOf('clinic'))
  await applyAll(cluster, NAMESPACE, [namespaceManifest(NAMESPACE), bare.manifest, clinic])
  const nodeSelector = { matchExpressions: [{ key: MEMBER, operator: 'In', values: names }] }
  const resources = stack.move()
  return {
    cli: (...args) => cli(...args, `--namespace=${NAMESPACE}`),
    train: async (name, scale, spec, budget) => {
      const others = [
        toModelFile('ward', WARD_MODEL),
        ...(budget ? [toResource('PrivacyBudget', name, { ...budget })] : []),
        wardCampaign(name, name, 3, spec),
      ]
      await applyAll(cluster, NAMESPACE, [
        wardProfile(nodeSelector),
        wardModel(name, scale, { serving: { nodeSelector, includeSites: true } }),
        ...others,
      ])
      const ref = { namespace: NAMESPACE, name }
      const file = join(folder, `${name}.onnx`)
      const { status } = await waitForCompletion(cluster, ref, TIMEOUT_MS)
      await waitForRollout(cluster, ref, TIMEOUT_MS, 'v2')
      await cli('pull', name, `--namespace=${NAMESPACE}`, `--out=${file}`)
      const epsilon = status?.privacy?.guarantee?.spentEpsilon
      return [
        { model: await readFile(file), epsilon },
        await trainOnNodes(folder, name, [wardProfile(), wardModel(name, scale), ...others]),
      ]
    },
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  }
}

async function trainOnNodes(folder: string, name: string, manifests: readonly object[]): Promise<Trained> {
  const campaign = join(folder, 'campaign')
  const out = join(folder, name)
  await mkdir(join(campaign, 'manifests'), { recursive: true })
  await writeFile(
    join(campaign, 'manifests/all.yaml'),
    manifests.map((each) => JSON.stringify(each)).join('\n---\n'),
  )
  await runCli('run', campaign, `--out=${out}`, '--skip-alone')
  const objects = parseAllDocuments(await readFile(join(out, 'objects.yaml'), 'utf8')).map(
    (each) => each.toJS() as FederatedRoundResource,
  )
  return {
    model: await readFile(join(out, `${name}.onnx`)),
    epsilon: objects.find(({ kind }) => kind === 'FederatedRound')?.status?.privacy?.guarantee?.spentEpsilon,
  }
}

function applyAll(cluster: Cluster, namespace: string, items: readonly object[]): Promise<string> {
  return cluster.kubectl(['apply', '-n', namespace, '--filename=-'], {
    input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  })
}

async function removeObjects(cluster: Cluster): Promise<void> {
  await Promise.all([NAMESPACE, RESTRICTED].map((name) => deleteNamespace(cluster, name)))
  await cluster.kubectl([
    'delete',
    'site/bare',
    'site/clinic',
    'pv/clinic-state',
    'pv/clinic-data',
    '--ignore-not-found',
  ])
}

/** Adds a network namespace to the cluster's bridge, and returns the command that enters it. */
async function addNamespace(cluster: Cluster, stack: AsyncDisposableStack): Promise<string[]> {
  const { bridge, netnsPrefix, vethPrefix } = netnsLayout(cluster.name)
  const netns = `${netnsPrefix}bare`
  const veth = `${vethPrefix}s`
  const ip = (line: string) => run('ip', line.split(' '))
  const remove = async (): Promise<void> => {
    await Promise.allSettled([ip(`link delete dev ${veth}`), ip(`netns delete ${netns}`)])
  }
  await remove()
  stack.defer(remove)
  await ip(`netns add ${netns}`)
  await ip(`link add name ${veth} up master ${bridge} type veth peer name eth0 netns ${netns}`)
  await ip(
    `-n ${netns} address add ${cluster.nodeAddress(cloudNode(cluster)).replace(/\d+$/, '200')}/24 dev eth0`,
  )
  for (const link of ['lo', 'eth0']) await ip(`-n ${netns} link set dev ${link} up`)
  return ['nsenter', `--net=/run/netns/${netns}`]
}

/** Returns the manifest that the pod prints. The test cluster provisions no volumes. */
async function installSiteChart(cluster: Cluster, center: object, data: string): Promise<object> {
  const node = edgeNodes(cluster).at(-1) ?? ''
  await cluster.execOnNode(node, ['sh', '-ec', `rm -rf ${VOLUMES}; install -d -o 65532 ${VOLUMES}/state`])
  await cluster.copyToNode(node, data, `${VOLUMES}/data/visits.csv`)
  const accessModes = ['ReadWriteOnce']
  const size = { storage: '10Gi' }
  const core = (kind: string, metadata: object, spec = {}): object => ({
    apiVersion: 'v1',
    kind,
    metadata,
    spec,
  })
  await applyAll(cluster, RESTRICTED, [
    core('Namespace', { name: RESTRICTED, labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } }),
    ...['state', 'data'].map((use) =>
      core(
        'PersistentVolume',
        { name: `clinic-${use}` },
        {
          accessModes,
          capacity: size,
          hostPath: { path: `${VOLUMES}/${use}` },
          claimRef: { namespace: RESTRICTED, name: `clinic-${use}` },
        },
      ),
    ),
    core('PersistentVolumeClaim', { name: 'clinic-data' }, { accessModes, resources: { requests: size } }),
  ])
  const target = ['-n', RESTRICTED, `--kubeconfig=${cluster.kubeconfig}`]
  await helm(['install', 'clinic', join(checkoutFolder, 'charts/tributary-site'), ...target], {
    ...center,
    namespaces: [NAMESPACE],
    labels: { [MEMBER]: 'clinic' },
    policy: POLICY,
    datasets: { visits: { claim: 'clinic-data' } },
    nodeSelector: { [MEMBER]: node },
    tolerations: [{ operator: 'Exists' }],
    resources: { requests: { cpu: '100m', memory: '128Mi' } },
  })
  await cluster.kubectl(['rollout', 'status', 'deploy/clinic', '-n', RESTRICTED, '--timeout=5m'], {
    timeoutMs: TIMEOUT_MS,
  })
  return parse(
    await eventually("the site's pod", () =>
      cluster.kubectl([
        'exec',
        'deploy/clinic',
        '-n',
        RESTRICTED,
        '--',
        'node',
        'main.mjs',
        'site',
        'manifest',
      ]),
    ),
  ) as object
}
