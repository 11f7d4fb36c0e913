// Translates a PodMonitor as the Prometheus Operator does (generatePodMonitorConfig in pkg/prometheus/promcfg.go).
// The schema is strict, so a field that this file does not translate is an error.
import { z } from 'zod'

const Relabeling = z.strictObject({
  action: z.string(),
  sourceLabels: z.array(z.string()).optional(),
  targetLabel: z.string().optional(),
  regex: z.string().optional(),
  replacement: z.string().optional(),
})

const Endpoint = z.strictObject({
  port: z.string(),
  path: z.string(),
  interval: z.string(),
  relabelings: z.array(Relabeling),
  metricRelabelings: z.array(Relabeling),
})

const PodMonitor = z.object({
  metadata: z.object({ name: z.string(), namespace: z.string() }),
  spec: z.strictObject({
    selector: z.strictObject({ matchLabels: z.record(z.string(), z.string()) }),
    podMetricsEndpoints: z.tuple([Endpoint]),
  }),
})

const META = '__meta_kubernetes'

export function toScrapeConfig(podMonitor: unknown, kubeconfig: string): object {
  const { metadata, spec } = PodMonitor.parse(podMonitor)
  const [endpoint] = spec.podMetricsEndpoints
  const selectors = Object.entries(spec.selector.matchLabels).map(([label, value]) => ({
    action: 'keep',
    sourceLabels: [`${META}_pod_label_${label.replaceAll(/\W/g, '_')}`],
    regex: value,
  }))
  const relabelings = [
    { action: 'drop', sourceLabels: [`${META}_pod_phase`], regex: '(Failed|Succeeded)' },
    ...selectors,
    { action: 'keep', sourceLabels: [`${META}_pod_container_port_name`], regex: endpoint.port },
    { action: 'replace', sourceLabels: [`${META}_namespace`], targetLabel: 'namespace' },
    { action: 'replace', sourceLabels: [`${META}_pod_container_name`], targetLabel: 'container' },
    { action: 'replace', sourceLabels: [`${META}_pod_name`], targetLabel: 'pod' },
    { action: 'replace', targetLabel: 'job', replacement: `${metadata.namespace}/${metadata.name}` },
    { action: 'replace', targetLabel: 'endpoint', replacement: endpoint.port },
    ...endpoint.relabelings,
  ]
  return {
    job_name: `podMonitor/${metadata.namespace}/${metadata.name}/0`,
    kubernetes_sd_configs: [
      { role: 'pod', kubeconfig_file: kubeconfig, namespaces: { names: [metadata.namespace] } },
    ],
    scrape_interval: endpoint.interval,
    metrics_path: endpoint.path,
    relabel_configs: relabelings.map(toRelabelConfig),
    metric_relabel_configs: endpoint.metricRelabelings.map(toRelabelConfig),
  }
}

function toRelabelConfig({ sourceLabels, targetLabel, ...same }: z.infer<typeof Relabeling>): object {
  return { ...same, source_labels: sourceLabels, target_label: targetLabel }
}
