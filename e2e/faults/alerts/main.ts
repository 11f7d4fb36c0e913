/*
 * `make faults T=e2e/faults/alerts`: injects faults one by one. Each must fire its alert in a real Prometheus, `why`
 * must name its cause, and the alert must resolve after the repair.
 */
import { deployModel, EXAMPLE } from '#e2e/product/campaign-namespace.ts'
import { waitForCompletion, waitForRollout } from '#e2e/product/campaign-status.ts'
import { listObjects, NAMESPACE } from '#e2e/product/install.ts'
import { withRequestLoad } from '#e2e/product/request-load.ts'
import { step } from '#build/common/progress.ts'
import type { ClusterChoice } from '#e2e/product/up.ts'
import { listDashboardQueries } from '#e2e/prometheus/dashboard-queries.ts'
import { STEP_SECONDS } from '#e2e/prometheus/server.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { runOnCluster } from '../on-cluster.ts'
import { emptyVolume, fillDisk, killHub } from './cloud-faults.ts'
import { breakAgentsAndStopOperator, cutNode, damageDataSet, EDGE_NODES, failGate } from './edge-faults.ts'
import { installWithMonitoring, OPERATOR_REPLICAS, startPrometheus } from './install.ts'
import { Observer } from './observer.ts'
import { silenceSensor } from './silent-sensor.ts'
import { MODEL, runWithEvaluator, startCampaign, TIMEOUT_MS } from './workload.ts'

const CLUSTER: ClusterChoice = {
  name: 'alerts',
  topology: {
    nodes: [
      { name: 'cloud-1', role: 'cloud' },
      ...EDGE_NODES.map((name) => ({ name, role: 'edge' as const })),
    ],
    nodeMonitorGraceSeconds: 40,
  },
}

const FAULTS = [
  fillDisk,
  damageDataSet,
  cutNode,
  failGate,
  breakAgentsAndStopOperator,
  silenceSensor,
  emptyVolume,
  killHub,
]

await runOnCluster(
  CLUSTER,
  async (cluster, progress) => {
    const startMs = Date.now()
    await using prometheus = await startPrometheus(cluster)
    const observer = new Observer(cluster, prometheus)
    await step(progress, 'healthy work', () => checkHealthyWork(observer))
    for (const fault of FAULTS) await step(progress, fault.name, () => fault(observer))
    await checkDashboards(observer, startMs)
    await checkLabels(observer)
    await checkAlertHistory(observer, startMs)
    return { rows: observer.rows }
  },
  installWithMonitoring,
)

async function checkHealthyWork(observer: Observer): Promise<void> {
  const { cluster, prometheus } = observer
  const targets = OPERATOR_REPLICAS + 1 + EDGE_NODES.length
  await waitFor({ what: 'all targets', timeoutMs: TIMEOUT_MS, intervalMs: 1000 }, async () => {
    const up = await prometheus.queryRange('up == 1', Date.now() - 1000)
    return up.length === targets && (await prometheus.listAlerts()).length === 0 ? true : undefined
  })
  const startMs = Date.now()
  await deployModel(cluster, MODEL.namespace)
  await waitForRollout(cluster, MODEL, TIMEOUT_MS)
  // Stays suspended throughout, for far longer than twice its deadline.
  const suspended = { suspend: true, evaluation: { deadlineSeconds: 1 } }
  await startCampaign(cluster, 'suspended', suspended, { deadlineSeconds: 1 })
  await withRequestLoad(cluster, [MODEL], async () => {
    const campaign = await startCampaign(cluster, 'healthy', { rounds: 3, publish: 'OnCompletion' })
    await waitForCompletion(cluster, campaign, TIMEOUT_MS)
    await waitForRollout(cluster, MODEL, TIMEOUT_MS, 'v2')
  })
  // Some panels have data only if a round leaves nodes out, or if a campaign has evaluators.
  const participants = { profiles: [EXAMPLE], perRound: 1 }
  const sampled = await startCampaign(cluster, 'sampled', { participants }, { minUpdates: 1 })
  await waitForCompletion(cluster, sampled, TIMEOUT_MS)
  await runWithEvaluator(cluster, EDGE_NODES[1])
  const find = async (query: string): Promise<string[]> =>
    (await prometheus.queryRange(query, startMs)).map(({ metric }) => JSON.stringify(metric))
  observer.expectNone('healthy work: alerts', 'alerts', await find('ALERTS{alertstate="firing"}'))
  const duplicates = await find('count by (namespace, name) (tributary_model_info) > 1')
  observer.expectNone('healthy work: models that both operator replicas export', 'models', duplicates)
}

/** A figure shows 0 for an empty result. That fallback would hide a wrong query, so it is removed. */
async function checkDashboards(observer: Observer, startMs: number): Promise<void> {
  const flags = [`--namespace=${NAMESPACE}`, '--selector=grafana_dashboard=1']
  const configMaps = await listObjects<{ data: Record<string, string> }>(
    observer.cluster,
    'configmaps',
    ...flags,
  )
  const queries = configMaps.flatMap(({ data }) => Object.values(data)).flatMap(listDashboardQueries)
  if (queries.length === 0) throw new Error('the chart installed no dashboard')
  const empty: string[] = []
  for (const { title, expr } of queries) {
    const series = await observer.prometheus.queryRange(expr.replace(/ or 0 \* max\(.+\)$/, ''), startMs)
    if (!series.some(({ values }) => values.some(([, value]) => Number.isFinite(Number(value)))))
      empty.push(title)
  }
  observer.expectNone('dashboard queries without data', 'queries', empty, `${queries.length} queries`)
}

async function checkLabels(observer: Observer): Promise<void> {
  const { cluster, prometheus } = observer
  const nodes = cluster.nodes.flatMap(({ name }) => [name, cluster.nodeAddress(name)])
  const series = (await prometheus.listSeries('{__name__=~".+"}')).map((labels) => JSON.stringify(labels))
  const named = series.filter((labels) => nodes.some((node) => labels.includes(node)))
  observer.expectNone("series with a node's name or address", 'series', named, `${series.length} series`)
}

async function checkAlertHistory(observer: Observer, startMs: number): Promise<void> {
  const { prometheus } = observer
  const quiet = await prometheus.listSeries('ALERTS{name=~"suspended|healthy"}')
  observer.expectNone(
    'alerts for a suspended or completed campaign',
    'alerts',
    quiet.map((labels) => JSON.stringify(labels)),
  )
  // Two faults take the hub down.
  const fired = await prometheus.queryRange(
    'ALERTS{alertstate="firing",alertname!="TributaryHubDown"}',
    startMs,
  )
  const repeated = fired.filter(({ values }) =>
    values.some(([time], index) => time - (values[index - 1]?.[0] ?? time) > STEP_SECONDS + 1),
  )
  const names = repeated.map(({ metric }) => JSON.stringify(metric))
  observer.expectNone('alerts that fire twice for one fault', 'alerts', names, `${fired.length} alerts`)
}
