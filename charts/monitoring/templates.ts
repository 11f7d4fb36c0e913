// The templates of the PodMonitors, the PrometheusRule and the dashboards' ConfigMaps.
import { HAS_UNDECLARED_PORT } from '../agent.ts'
import { HAS_TLS } from '../agent-protection.ts'
import { type Component, labels, metadata, resourceName, selectorLabels } from '../common.ts'
import { action, block, fields, onlyIf, renderTemplate } from '../helm.ts'
import {
  type Alert,
  ALERT_NAMES,
  type AlertName,
  ALERTS,
  GAP,
  JOBS,
  MAX_GAP_SECONDS,
  WINDOW,
} from './alerts.ts'
import { controlPlaneLayout } from './control-plane-dashboard.ts'
import { fleetLayout } from './fleet-dashboard.ts'
import { buildDashboard } from './panels.ts'

/** By UID. */
const DASHBOARDS = { 'tributary-fleet': fleetLayout, 'tributary-control-plane': controlPlaneLayout }

const API_VERSION = 'monitoring.coreos.com/v1'
const INTERVAL = action('printf "%ds" (int .Values.monitoring.intervalSeconds) | quote')

/** A string literal of Helm's. Helm leaves the braces of Prometheus' templates alone inside it. */
const literal = (value: string): string => JSON.stringify(value)

/** The chart's labels, followed by those that Prometheus selects. */
function selectedMetadata(component: Component, name = resourceName(component)): object {
  const own = Object.keys(labels(component)).map(literal).join(' ')
  const selected = fields(`omit .Values.monitoring.labels ${own}`)
  return { ...metadata(component), name, labels: { ...labels(component), ...selected } }
}

/** Prometheus renames the `namespace` of an object, because the target has one. honorLabels would let a pod forge any label. */
const KEEP_OBJECT_NAMESPACE = [
  { action: 'replace', sourceLabels: ['exported_namespace'], regex: '(.+)', targetLabel: 'namespace' },
  { action: 'labeldrop', regex: 'exported_namespace' },
]

const addAgentPort = (regex: string, host: string) => ({
  action: 'replace',
  sourceLabels: ['__meta_kubernetes_pod_ip'],
  regex,
  targetLabel: '__address__',
  replacement: action(`printf "${host}:%d" (int .Values.agent.port) | quote`),
})

/** Prometheus finds a container without declared ports under its pod's address. The last rule is for IPv6. */
const FIND_UNDECLARED_PORT = [
  { action: 'keep', sourceLabels: ['__meta_kubernetes_pod_container_name'], regex: 'agent' },
  addAgentPort('([^:]+)', '$1'),
  addAgentPort('(.*:.*)', '[$1]'),
].map((rule) => onlyIf(HAS_UNDECLARED_PORT, rule))

function podMonitor(component: Component, endpoint: object): string {
  const relabelings = [
    ...(component === 'agent' ? FIND_UNDECLARED_PORT : []),
    { action: 'replace', targetLabel: 'job', replacement: JOBS[component] },
    // By default the instance is the pod's address, which on the host network is that of its node.
    { action: 'replace', sourceLabels: ['__meta_kubernetes_pod_name'], targetLabel: 'instance' },
  ]
  return renderTemplate({
    apiVersion: API_VERSION,
    kind: 'PodMonitor',
    metadata: selectedMetadata(component),
    spec: {
      selector: { matchLabels: selectorLabels(component) },
      podMetricsEndpoints: [
        {
          ...endpoint,
          path: '/metrics',
          interval: INTERVAL,
          relabelings,
          metricRelabelings: KEEP_OBJECT_NAMESPACE,
        },
      ],
    },
  })
}

function alertRule(name: AlertName): string {
  const alert: Alert = ALERTS[name]
  const setting = (field: string, fallback: string): string =>
    `(dig "${name}" "${field}" ${fallback} .Values.monitoring.alerts.overrides)`
  const seconds = '(int .Values.monitoring.alerts.windowSeconds)'
  const window = `replace "${WINDOW}" (toString ${seconds}) | replace "${GAP}" (min ${MAX_GAP_SECONDS} ${seconds} | toString)`
  const anchor = `#${name.toLowerCase()}`
  const url = '.Values.monitoring.alerts.runbookUrl'
  return onlyIf(setting('enabled', 'true'), {
    alert: name,
    expr: action(`${literal(alert.expr)} | ${window} | quote`),
    for: action(`printf "%ds" (int ${setting('forSeconds', String(alert.forSeconds))}) | quote`),
    labels: {
      severity: action(`${setting('severity', literal(alert.severity))} | quote`),
      ...(!alert.isAboutObject && { namespace: action('.Release.Namespace | quote') }),
      ...fields('.Values.monitoring.alerts.labels'),
    },
    annotations: {
      summary: action(`${literal(alert.summary)} | quote`),
      description: action(`${literal(alert.description)} | quote`),
      runbook_url: onlyIf(url, action(`print ${url} "${anchor}" | quote`)),
      runbook: onlyIf(`not ${url}`, `docs/guides/runbook.md${anchor}`),
    },
  })
}

function prometheusRule(): string {
  return renderTemplate({
    apiVersion: API_VERSION,
    kind: 'PrometheusRule',
    metadata: selectedMetadata('operator', 'tributary'),
    spec: { groups: [{ name: 'tributary', interval: INTERVAL, rules: ALERT_NAMES.map(alertRule) }] },
  })
}

const dashboardPath = (name: string): string => `dashboards/${name}.json`

function dashboardConfigMap(name: string): string {
  const values = '.Values.monitoring.dashboards'
  return renderTemplate({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: {
      name: `${name}-dashboard`,
      namespace: action(`${values}.namespace | default .Release.Namespace | quote`),
      labels: {
        ...labels('operator'),
        ...fields(`dict ${values}.label ${values}.labelValue`),
      },
      annotations: block('monitoring.dashboards.annotations'),
    },
    data: { [`${name}.json`]: action(`.Files.Get "${dashboardPath(name)}" | quote`) },
  })
}

const when = (condition: string, ...documents: string[]): string =>
  `{{- if ${condition} }}\n${documents.map((document) => `---\n${document}`).join('')}{{- end }}\n`

export function monitoringTemplate(): string {
  const agentEndpoint = {
    port: onlyIf(`not (${HAS_UNDECLARED_PORT})`, 'predict'),
    scheme: onlyIf(HAS_TLS, 'https'),
    tlsConfig: block('monitoring.podMonitors.agentTlsConfig'),
  }
  const monitors = (['operator', 'hub'] as const).map((component) =>
    podMonitor(component, { port: 'health' }),
  )
  return [
    '{{- if .Values.monitoring.enabled }}\n{{- include "tributary.checkMonitoring" . }}\n',
    when('.Values.monitoring.podMonitors.enabled', ...monitors),
    when('.Values.monitoring.podMonitors.agents', podMonitor('agent', agentEndpoint)),
    when('.Values.monitoring.alerts.enabled', prometheusRule()),
    when('.Values.monitoring.dashboards.enabled', ...Object.keys(DASHBOARDS).map(dashboardConfigMap)),
    '{{- end }}\n',
  ].join('')
}

/** The dashboards are plain files of the chart, so that Helm does not parse them and users can import them by hand. */
export function dashboardFiles(): Record<string, string> {
  return Object.fromEntries(
    Object.entries(DASHBOARDS).map(([name, layout]) => [
      dashboardPath(name),
      `${JSON.stringify(buildDashboard(name, layout()), null, 2)}\n`,
    ]),
  )
}
