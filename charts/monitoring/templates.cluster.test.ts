// Tests the chart's monitoring templates. ../install.slow.cluster.test.ts applies their output to an API server.
import { describe, expect, it } from 'vitest'
import { captureRejection } from '#crds/testing/cluster.ts'
import { parseOperatorEnvironment } from '#operator/settings.ts'
import {
  ADDRESS,
  find,
  getEnvironment,
  getPodSpec,
  type Rendered,
  renderChart,
  renderMonitoring,
} from '../testing/helm.ts'
import { dashboardFiles } from './templates.ts'

interface Rule {
  alert: string
  expr: string
}

const ENABLED = { hub: { address: ADDRESS }, monitoring: { enabled: true } }
const TLS = { agent: { tls: { secretName: 'agent-tls' } } }

const listMonitoring = (objects: Rendered[]): string[] =>
  objects
    .filter(({ kind }) => ['PodMonitor', 'PrometheusRule', 'ConfigMap'].includes(kind))
    .map(({ kind, metadata }) => `${kind} ${metadata.name}`)
    .sort()

function readObjectMetrics(objects: Rendered[]): unknown {
  const environment = getEnvironment(getPodSpec(objects, 'operator'), { POD_NAME: 'a', POD_NAMESPACE: 'b' })
  return parseOperatorEnvironment(environment).TRIBUTARY_OBJECT_METRICS
}

describe('monitoring', () => {
  it('is off by default', async () => {
    const objects = await renderChart()
    expect(listMonitoring(objects)).toEqual([])
    expect(readObjectMetrics(objects)).toBeUndefined()
  })

  it('scrapes no agents by default, and ships the dashboards unchanged', async () => {
    const objects = await renderMonitoring({}, { networkPolicy: { enabled: true } })
    expect(listMonitoring(objects)).toEqual([
      'ConfigMap tributary-control-plane-dashboard',
      'ConfigMap tributary-fleet-dashboard',
      'PodMonitor tributary-hub',
      'PodMonitor tributary-operator',
      'PrometheusRule tributary',
    ])
    expect(readObjectMetrics(objects)).toEqual({ maxObjects: 200, campaignMetrics: true })
    expect(find(objects, 'ConfigMap', 'tributary-fleet-dashboard')).toMatchObject({
      metadata: { labels: { grafana_dashboard: '1' } },
      data: { 'tributary-fleet.json': dashboardFiles()['dashboards/tributary-fleet.json'] },
    })
    for (const name of ['tributary-operator', 'tributary-hub'])
      expect(find(objects, 'NetworkPolicy', name).spec?.['ingress']).toContainEqual({
        from: [{ namespaceSelector: {} }],
        ports: [{ protocol: 'TCP', port: 8080 }],
      })
  })

  it('applies every value', async () => {
    const overrides = {
      TributaryHubDown: { enabled: false },
      TributaryCampaignFailed: { forSeconds: 90, severity: 'page' },
    }
    const monitoring = {
      labels: { release: 'stack' },
      intervalSeconds: 15,
      objects: { maxObjects: 5, campaignMetrics: false },
      podMonitors: { agents: true, agentTlsConfig: { serverName: 'agent' } },
      alerts: {
        labels: { team: 'ml' },
        runbookUrl: 'https://wiki.example/runbook',
        windowSeconds: 600,
        overrides,
      },
      dashboards: { namespace: 'grafana', label: 'board', labelValue: 'yes', annotations: { folder: 'ML' } },
    }
    const objects = await renderMonitoring(monitoring, TLS)
    expect(readObjectMetrics(objects)).toEqual(monitoring.objects)
    expect(find(objects, 'PodMonitor', 'tributary-agent')).toMatchObject({
      metadata: { labels: { release: 'stack' } },
      spec: {
        podMetricsEndpoints: [{ interval: '15s', scheme: 'https', tlsConfig: { serverName: 'agent' } }],
      },
    })
    expect(find(objects, 'ConfigMap', 'tributary-fleet-dashboard').metadata).toMatchObject({
      namespace: 'grafana',
      labels: { board: 'yes' },
      annotations: { folder: 'ML' },
    })
    const { metadata, spec } = find(objects, 'PrometheusRule', 'tributary')
    const [{ rules }] = spec!['groups'] as [{ rules: Rule[] }]
    expect(metadata.labels['release']).toBe('stack')
    expect(rules.map(({ alert }) => alert)).not.toContain('TributaryHubDown')
    expect(rules.find(({ alert }) => alert === 'TributaryCampaignFailed')).toMatchObject({
      expr: expect.stringContaining('< 600') as string,
      for: '90s',
      labels: { severity: 'page', team: 'ml' },
      annotations: { runbook_url: 'https://wiki.example/runbook#tributarycampaignfailed' },
    })
  })

  it('needs no Prometheus Operator for metrics and dashboards alone', async () => {
    const monitoring = { enabled: true, podMonitors: { enabled: false }, alerts: { enabled: false } }
    expect(listMonitoring(await renderChart({ ...ENABLED, monitoring }))).toHaveLength(2)
  })

  it.each([
    { render: () => renderChart(ENABLED), error: "the cluster lacks the Prometheus Operator's CRDs" },
    {
      render: () => renderMonitoring({}, { networkPolicy: { enabled: true, metricsFrom: [] } }),
      error: 'networkPolicy.metricsFrom is empty, which blocks Prometheus',
    },
    {
      render: () => renderMonitoring({ podMonitors: { agents: true } }, TLS),
      error: 'agentTlsConfig is empty',
    },
    {
      render: () => renderMonitoring({ podMonitors: { agentTlsConfig: { serverName: 'a' } } }),
      error: 'agentTlsConfig is set',
    },
    {
      render: () => renderMonitoring({ podMonitors: { agents: true, enabled: false } }),
      error: 'it needs monitoring.podMonitors.enabled',
    },
    {
      render: () => renderMonitoring({ alerts: { labels: { name: 'a' } } }),
      error: 'has "name", which the alerts set',
    },
    { render: () => renderMonitoring({ alerts: { overrides: { HubDown: {} } } }), error: 'HubDown' },
  ])('fails with: $error', async ({ render, error }) => {
    expect(await captureRejection(render().then(String))).toContain(error)
  })
})
