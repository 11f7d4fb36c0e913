// `make demo-cluster`: installs Tributary on a real cluster, trains an example and queries the model on every node.
// Exits with 1 if a step fails. The cluster keeps running until `make down`.
import { dirname } from 'node:path'
import { Command, Option } from 'commander'
import { appendCoverage } from '#crds/common/coverage.ts'
import { qualifiedName } from '#federation/model-name.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { createProgress, step } from '#build/common/progress.ts'
import type { Progress } from '#build/common/progress.ts'
import { toolPath } from '#build/tools/tools.ts'
import { waitForRollout } from '../product/campaign-status.ts'
import { applyManifests, applyModelFile, copyDataToNodes, readManifest } from '#e2e/product/example.ts'
import type { ExampleName, LabelledSample } from '#e2e/product/example.ts'
import { predictClasses } from '#e2e/product/inference.ts'
import { edgeNodes, getObject, namespaceManifest } from '#e2e/product/install.ts'
import { clusterUp, productUp } from '#e2e/product/up.ts'
import { getErrorMessage } from '#util/errors.ts'
import { type Campaign, followCampaign } from './follow-campaign.ts'

/** Number of test samples sent to each agent. */
const TEST_SAMPLES = 200

const program = new Command('demo')
  .addOption(
    new Option('--example <name>', 'example to run').choices(['traffic', 'digits']).default('traffic'),
  )
  .option('--seed <number>', 'random seed for splitting the data', '1')
  .action(async (flags: { example: ExampleName; seed: string }) => {
    const started = performance.now()
    const progress = createProgress()
    const cluster = await clusterUp(progress)
    await productUp(cluster, progress)
    const test = await deployExample(cluster, flags.example, Number(flags.seed), progress)
    await watchCampaign(cluster, flags.example)
    await showServing(cluster, flags.example, test)
    print(`\nDone in ${Math.round((performance.now() - started) / 1000)} s.`)
    showNextSteps(cluster, flags.example)
  })

function showNextSteps({ kubeconfig }: Cluster, namespace: string): void {
  const tools = dirname(toolPath('kubectl'))
  print(`The cluster's kubectl and helm are in ${tools}. Look around:
  export PATH="${tools}:$PATH" KUBECONFIG="${kubeconfig}"
  kubectl get tributary --namespace=${namespace}
  helm list --all-namespaces
make demo shows whether federating helped, which a cluster cannot measure.
make down takes the cluster away.`)
}

async function deployExample(
  cluster: Cluster,
  example: ExampleName,
  seed: number,
  progress: Progress,
): Promise<LabelledSample[]> {
  const namespace = example
  const test = await step(progress, 'copying data to each node', () =>
    copyDataToNodes(cluster, example, seed),
  )
  await cluster.kubectl(['apply', '--filename=-'], { input: JSON.stringify(namespaceManifest(namespace)) })
  await step(progress, 'deleting resources from earlier demo runs', () =>
    cluster.kubectl(
      ['delete', 'federatedrounds,edgemodels', '--all', `--namespace=${namespace}`, '--timeout=120s'],
      { timeoutMs: 150_000 },
    ),
  )
  await step(progress, 'kubectl apply: DeviceProfile, EdgeModel, FederatedRound', async () => {
    await applyModelFile(cluster, example, namespace)
    await applyManifests(cluster, example, namespace)
  })
  return test
}

/** Prints like `kubectl get fr -w`. */
async function watchCampaign(cluster: Cluster, example: ExampleName): Promise<void> {
  print(`\n$ kubectl get federatedrounds --namespace=${example} --watch`)
  print(formatColumns(['NAME', 'PHASE', 'ROUND', 'UPDATES', 'METRIC', 'MODEL', 'METRIC-NAME']))
  let last = ''
  const ref = { namespace: example, name: example }
  const read = () => getObject<Campaign>(cluster, 'federatedrounds', ref)
  await followCampaign(example, read, (status) => {
    const line = formatWatchLine(example, status)
    if (line !== last) print(line)
    last = line
  })
}

function formatWatchLine(name: string, status: FederatedRoundStatus): string {
  const { phase = '', roundProgress = '', updatesProgress = '', metric = '', modelVersion = '' } = status
  const problems = (status.participants ?? []).map(({ node, reason }) => `  ${node}: ${reason}`)
  return (
    formatColumns([
      name,
      phase,
      roundProgress,
      updatesProgress,
      metric,
      modelVersion,
      appendCoverage(status.metricName ?? '', status.metricCoverage),
    ]) + problems.join('')
  )
}

function formatColumns(cells: string[]): string {
  return cells
    .map((cell) => cell.padEnd(12))
    .join('')
    .trimEnd()
}

async function showServing(cluster: Cluster, example: ExampleName, test: LabelledSample[]): Promise<void> {
  const ref = { namespace: example, name: (await readManifest(example, 'edge-model')).metadata.name }
  const model = await waitForRollout(cluster, ref, 180_000)
  print(`\n$ kubectl get edgemodels --namespace=${example}`)
  print((await cluster.kubectl(['get', 'edgemodels', `--namespace=${example}`])).trimEnd())
  const name = qualifiedName(ref)
  const samples = test.slice(0, TEST_SAMPLES)
  print(`\nAccuracy of each agent on ${samples.length} samples that no node has trained on:`)
  for (const node of edgeNodes(cluster)) {
    const { classes, modelVersion } = await predictClasses(
      cluster,
      node,
      name,
      samples.map((sample) => sample.features),
    )
    const correct = classes.filter((answer, index) => answer === samples[index]?.label).length
    print(`  ${node}: version ${modelVersion}, ${((100 * correct) / samples.length).toFixed(1)} % correct`)
    print(`    http://${await cluster.agentAddress(node)}/v2/models/${name}`)
    if (`v${modelVersion}` !== model.status?.latestVersion)
      throw new Error(`${node} serves version ${modelVersion}, expected ${model.status?.latestVersion ?? ''}`)
  }
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}

try {
  await program.parseAsync()
} catch (error) {
  process.stderr.write(`\nThe demo failed: ${getErrorMessage(error)}\n`)
  process.exitCode = 1
}
