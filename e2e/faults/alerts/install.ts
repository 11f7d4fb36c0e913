// Installs Tributary with monitoring and short alert durations, and starts a Prometheus for the installed objects.
import type { Progress } from '#build/common/progress.ts'
import { ALERT_NAMES } from '#charts/monitoring/alerts.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { cloudNode, hubVolume, listObjects, NAMESPACE } from '#e2e/product/install.ts'
import { productUp } from '#e2e/product/up.ts'
import { installOperatorCrds } from '#e2e/prometheus/operator-crds.ts'
import { toScrapeConfig } from '#e2e/prometheus/scrape-config.ts'
import { Prometheus } from '#e2e/prometheus/server.ts'

export const OPERATOR_REPLICAS = 2

const VALUES = {
  operator: { replicas: OPERATOR_REPLICAS },
  monitoring: {
    enabled: true,
    intervalSeconds: 5,
    podMonitors: { agents: true },
    alerts: {
      windowSeconds: 90,
      overrides: Object.fromEntries(ALERT_NAMES.map((name) => [name, { forSeconds: 10 }])),
    },
  },
}

export async function installWithMonitoring(cluster: Cluster, progress: Progress): Promise<void> {
  // A small volume of its own, so that filling it does not fill this machine's disk.
  const mount = 'mkdir -p "$1"; mountpoint -q "$1" || mount -t tmpfs -o size=128m tmpfs "$1"'
  await cluster.execOnNode(cloudNode(cluster), ['sh', '-ec', mount, 'mount', await hubVolume(cluster)])
  await installOperatorCrds((args) => cluster.kubectl(args))
  await productUp(cluster, progress, VALUES)
}

export async function startPrometheus(cluster: Cluster): Promise<Prometheus> {
  const scope = `--namespace=${NAMESPACE}`
  const monitors = await listObjects(cluster, 'podmonitors', scope)
  const [rules] = await listObjects<{ spec: unknown }>(cluster, 'prometheusrules', scope)
  return Prometheus.start(
    monitors.map((monitor) => toScrapeConfig(monitor, cluster.kubeconfig)),
    rules?.spec,
  )
}
