// The dashboard of the hub and the operator.
import { JOBS } from './alerts.ts'
import { COLORS, figure, graph, type Layout, orZero } from './panels.ts'

const HUB = `{job="${JOBS.hub}"}`
const OPERATOR = `{job="${JOBS.operator}"}`
const BOTH = `{job=~"${JOBS.hub}|${JOBS.operator}"}`

const rate = (selector: string, labels = ''): string =>
  `sum by (${labels}) (rate(${selector}[$__rate_interval]))`
const perMinute = (selector: string, labels: string): string => `60 * ${rate(selector, labels)}`

const summary = () => [
  figure('Hub up', orZero(`sum(up${HUB})`, 'vector(0)'), COLORS.required),
  figure('Operator leaders', orZero(`sum(tributary_leader${OPERATOR})`, 'vector(0)'), COLORS.required),
  figure('Operator replicas', orZero(`sum(up${OPERATOR})`, 'vector(0)'), COLORS.required),
  figure('Connections', `sum(tributary_hub_connections${HUB})`, COLORS.neutral),
  figure('Open rounds', orZero(`sum(tributary_hub_open_rounds${HUB})`, `up${HUB} == 1`), COLORS.neutral),
  figure('Free space', `min(tributary_hub_volume_free_bytes${HUB})`, COLORS.neutral).unit('bytes'),
]

const rounds = () => [
  graph('Round attempts per minute', 'short', [
    '{{outcome}}',
    perMinute(`tributary_hub_rounds_total${HUB}`, 'outcome'),
  ]),
  graph('Mean duration of a stage', 's', [
    '{{stage}}',
    `${rate(`tributary_hub_round_seconds_sum${HUB}`, 'stage')} / ${rate(`tributary_hub_round_seconds_count${HUB}`, 'stage')}`,
  ]),
  graph('Uploads per minute', 'short', [
    '{{outcome}}',
    perMinute(`tributary_hub_uploads_total${HUB}`, 'outcome'),
  ]),
]

const hub = () => [
  graph('Event loop busy', 'percentunit', [
    'busy',
    rate(`tributary_hub_event_loop_busy_seconds_total${HUB}`),
  ]).max(1),
  graph(
    'Volume',
    'bytes',
    ['free', `min(tributary_hub_volume_free_bytes${HUB})`],
    ['size', `max(tributary_hub_volume_size_bytes${HUB})`],
  ),
  graph(
    'Traffic',
    'Bps',
    ['received', rate(`tributary_hub_received_bytes_total${HUB}`)],
    ['sent', rate(`tributary_hub_sent_bytes_total${HUB}`)],
  ),
  graph(
    'Connections and streams',
    'short',
    ['connections', `sum(tributary_hub_connections${HUB})`],
    ['{{service}} streams', `sum by (service) (tributary_hub_streams${HUB})`],
  ),
  graph('Refused connections per minute', 'short', [
    '{{reason}}',
    perMinute(`tributary_hub_connections_refused_total${HUB}`, 'reason'),
  ]),
  graph('Readings since the collectors started', 'short', [
    '{{outcome}}',
    `sum by (outcome) (tributary_hub_collected_readings${HUB})`,
  ]),
]

const operator = () => [
  graph('Reconciles', 'ops', [
    '{{controller}} {{result}}',
    rate(`tributary_reconcile_total${OPERATOR}`, 'controller, result'),
  ]),
  graph('Reconcile duration, 99th percentile', 's', [
    '{{controller}}',
    `histogram_quantile(0.99, ${rate(`tributary_reconcile_duration_seconds_bucket${OPERATOR}`, 'controller, le')})`,
  ]),
  graph('Queue depth', 'short', ['{{controller}}', `sum by (controller) (tributary_queue_depth${OPERATOR})`]),
  graph('API server requests', 'reqps', [
    '{{job}} {{code}}',
    rate(`tributary_kube_requests_total${BOTH}`, 'job, code'),
  ]),
  graph('Cached objects', 'short', [
    '{{resource}}',
    `max by (resource) (tributary_cache_objects${OPERATOR})`,
  ]),
  graph('Objects by phase', 'short', [
    '{{kind}} {{phase}}',
    `max by (kind, phase) (tributary_objects${OPERATOR})`,
  ]),
]

const processes = () => [
  graph('CPU, in cores', 'short', ['{{pod}}', rate(`process_cpu_seconds_total${BOTH}`, 'pod')]),
  graph('Memory', 'bytes', ['{{pod}}', `sum by (pod) (process_resident_memory_bytes${BOTH})`]),
  graph('Uptime', 's', ['{{pod}}', `time() - max by (pod) (process_start_time_seconds${BOTH})`]),
]

export const controlPlaneLayout = (): Layout => ({
  title: 'Tributary / Control plane',
  rows: { Summary: summary(), Rounds: rounds(), Hub: hub(), Operator: operator(), Processes: processes() },
})
