/* `make faults T=e2e/faults/exports`: exports real campaigns to a bucket that fails, and to MLflow. */
import path from 'node:path'
import { checkoutFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'
import { row, type Row } from '#build/report/rows.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { startMlflowServer } from '#e2e/mlflow/server.ts'
import { EXAMPLE, startCampaign, startRound } from '#e2e/product/campaign-namespace.ts'
import { waitForCompletion } from '#e2e/product/campaign-status.ts'
import { CHART, cloudNode, installRelease, NAMESPACE, namespaceManifest } from '#e2e/product/install.ts'
import { killContainer } from '#e2e/product/kill-container.ts'
import { step } from '#build/common/progress.ts'
import { imagesUp } from '#e2e/product/up.ts'
import { queryDuckDb } from '#e2e/storage/duckdb.ts'
import { startS3Server, type TestS3Server } from '#e2e/storage/s3-server.ts'
import { runOnCluster } from '../on-cluster.ts'

const MINUTE = 60_000
const TOPOLOGY = { ...defaultTopology, nodes: defaultTopology.nodes.slice(0, 3) }
const REF = { namespace: 'exports', name: EXAMPLE }
const STORAGE_URI = 's3://models/warehouse'
/** The first campaign has more rounds than its status shows. */
const ROUNDS = [12, 2] as const
const TOTAL = ROUNDS[0] + ROUNDS[1]

let s3: TestS3Server | undefined

try {
  await runOnCluster({ name: 'exports', topology: TOPOLOGY }, runSuite, async (cluster, progress) => {
    // Nodes cannot reach the host's loopback interface, so listen on the host's address in the cluster's own network.
    const address = cluster.nodeAddress(cloudNode(cluster)).replace(/\d+$/, '1')
    const started = await startS3Server({ tls: false, address })
    s3 = started
    await imagesUp(cluster, progress)
    await step(progress, 'helm install', async () => install(cluster, started))
  })
} finally {
  await s3?.remove()
}

async function install(cluster: Cluster, { variables }: TestS3Server): Promise<void> {
  const metadata = { namespace: NAMESPACE, name: 'warehouse' }
  for (const manifest of [
    namespaceManifest(NAMESPACE),
    { apiVersion: 'v1', kind: 'Secret', metadata, stringData: variables },
  ])
    await cluster.kubectl(['apply', '--filename=-'], { input: JSON.stringify(manifest) })
  const roundExport = { storageUri: STORAGE_URI, s3Secret: metadata.name }
  await installRelease(cluster, { chart: CHART, hubValues: { roundExport } })
}

async function runSuite(cluster: Cluster): Promise<{ rows: Row[] }> {
  if (!s3) throw new Error('the S3 server did not start')
  const completion = { minUpdates: 2, deadlineSeconds: 300 }
  await s3.kill()
  await startCampaign(cluster, REF.namespace, { rounds: ROUNDS[0], completion })
  await waitForCompletion(cluster, REF, 15 * MINUTE)
  await waitFor({ what: 'the hub to log the outage', timeoutMs: 6 * MINUTE, intervalMs: 2000 }, async () => {
    const log = await cluster.kubectl(['logs', `--namespace=${NAMESPACE}`, 'statefulset/tributary-hub'])
    return log.includes('failed to export rounds') || undefined
  })
  await cluster.kubectl(['delete', 'federatedround', REF.name, `--namespace=${REF.namespace}`], {
    timeoutMs: 3 * MINUTE,
  })
  if (!(await killContainer(cluster, 'hub', REF.namespace, 0))) throw new Error('the hub is not running')
  await s3.launch()
  await startRound(cluster, REF.namespace, { rounds: ROUNDS[1], completion })
  await waitForCompletion(cluster, REF, 15 * MINUTE)
  return { rows: [...(await checkBucket(s3)), ...(await checkMlflow(cluster))] }
}

async function checkBucket(server: TestS3Server): Promise<Row[]> {
  const sql = `SELECT count(*) AS lines, count(DISTINCT (campaign_uid, round)) AS rounds
    FROM '${STORAGE_URI}/campaign_rounds/**/*.jsonl' WHERE model = '${EXAMPLE}' AND len(metrics) > 0`
  const { lines, rounds } = await waitFor(
    { what: 'all rounds in the bucket', timeoutMs: 6 * MINUTE, intervalMs: 3000 },
    async () => {
      const [counts] = await queryDuckDb<{ lines: number; rounds: number }>(server, sql)
      return counts && counts.rounds >= TOTAL ? counts : undefined
    },
  )
  return [
    row({ name: 'rounds that DuckDB finds in the bucket', value: rounds, goal: TOTAL, unit: 'rounds' }),
    row({ name: 'duplicate rows', value: lines - rounds, goal: 0, direction: 'atMost', unit: 'rows' }),
  ]
}

async function checkMlflow(cluster: Cluster): Promise<Row[]> {
  await waitFor(
    { what: 'both records to be complete', timeoutMs: 2 * MINUTE, intervalMs: 2000 },
    async () => {
      const outcomes = await cluster.kubectl([
        'get',
        'campaignrecords',
        '-A',
        '--output=jsonpath={..spec.outcome}',
      ])
      return outcomes.trim() === 'Completed Completed' || undefined
    },
  )
  const mlflow = await startMlflowServer()
  try {
    const command = [path.join(checkoutFolder, 'cli', 'main.ts'), 'export', '-A', `--mlflow=${mlflow.url}`]
    const countRuns = async (result: string): Promise<number> => {
      const printed = await run(process.execPath, [...command, `--kubeconfig=${cluster.kubeconfig}`])
      return printed.split('\n').filter((line) => line.includes(`: ${result} run `)).length
    }
    const created = await countRuns('created')
    const unchanged = await countRuns('unchanged')
    return [
      row({ name: 'runs created in MLflow', value: created, goal: ROUNDS.length, unit: 'runs' }),
      row({
        name: 'runs that a second export leaves unchanged',
        value: unchanged,
        goal: ROUNDS.length,
        unit: 'runs',
      }),
    ]
  } finally {
    await mlflow.remove()
  }
}
