// The dashboard of campaigns, models and devices. Each query aggregates the operator's pod away, so that a curve
// continues after a leader change.
import {
  QueryVariableBuilder,
  VariableRefresh,
  VariableSort,
} from '@grafana/grafana-foundation-sdk/dashboard'
import { JOBS } from './alerts.ts'
import { COLORS, DATASOURCE, figure, graph, type Layout, list, orZero } from './panels.ts'

const OBJECT = '{{namespace}}/{{name}}'

const select = (metric: string, ...matchers: string[]): string =>
  `${metric}{${['namespace=~"$namespace"', 'name=~"$name"', ...matchers].join(',')}}`

const byObject = (expr: string, ...labels: string[]): string =>
  `max by (${['namespace', 'name', ...labels].join(', ')}) (${expr})`

const total = (metric: string, label: string): string =>
  `sum by (${label}) (${byObject(select(metric), label)})`

const variable = (name: string, query: string): QueryVariableBuilder =>
  new QueryVariableBuilder(name)
    .datasource(DATASOURCE)
    .query(query)
    .refresh(VariableRefresh.OnTimeRangeChanged)
    .sort(VariableSort.AlphabeticalAsc)
    .multi(true)
    .includeAll(true)
    .allValue('.+')
    .current({ selected: true, text: 'All', value: '$__all' })

const INFO = '__name__=~"tributary_(campaign|model|profile)_info"'
const LAST_PROGRESS = select('tributary_campaign_last_progress_timestamp_seconds')
const LEADER = 'tributary_objects_omitted'
const count = (expr: string): string => orZero(`count(${byObject(expr)})`, LEADER)
const sum = (expr: string, ...labels: string[]): string => orZero(`sum(${byObject(expr, ...labels)})`, LEADER)

const summary = () => [
  figure('Active campaigns', count(LAST_PROGRESS), COLORS.neutral),
  figure('Failed campaigns', count(select('tributary_campaign_info', 'phase="Failed"')), COLORS.problem),
  figure('Blocked rollouts', count(select('tributary_rollout_blocked')), COLORS.problem),
  figure('Failing agents', sum(select('tributary_model_agents', 'state="failing"')), COLORS.problem),
  figure(
    'Devices in fail-safe',
    sum(select('tributary_actuator_fail_safe_devices'), 'actuator'),
    COLORS.problem,
  ),
  figure('Objects not shown', 'sum(max by (kind) (tributary_objects_omitted))', [
    'text',
    'orange',
  ]).description('Objects beyond the chart value monitoring.objects.maxObjects, in all namespaces.'),
  list(
    'Firing alerts',
    ['alertname', 'severity', 'namespace', 'name', 'reason'],
    'ALERTS{alertname=~"Tributary.+",alertstate="firing"}',
  )
    .span(24)
    .height(6),
]

const campaigns = () => [
  list('Campaigns', ['namespace', 'name', 'model', 'phase', 'reason'], select('tributary_campaign_info')),
  list('Problem nodes', ['namespace', 'name', 'reason'], select('tributary_campaign_problem_nodes'), 'nodes'),
  graph('Progress', 'percentunit', [
    OBJECT,
    `${byObject(select('tributary_campaign_round'))} / ${byObject(select('tributary_campaign_rounds'))}`,
  ]),
  graph('Updates in the current round', 'short', [
    `${OBJECT} {{state}}`,
    `${byObject(select('tributary_campaign_updates'), 'state')} and on (namespace, name) ${LAST_PROGRESS}`,
  ]),
  graph('Time without progress', 's', [OBJECT, `time() - ${byObject(LAST_PROGRESS)}`]),
  graph('Loss', 'short', [
    `${OBJECT} {{metric}}`,
    byObject(select('tributary_campaign_metric', 'metric=~"loss|trainingLoss"'), 'metric'),
  ]).span(8),
  graph('Other metrics', 'short', [
    `${OBJECT} {{metric}}`,
    byObject(select('tributary_campaign_metric', 'metric!~"loss|trainingLoss"'), 'metric'),
  ]).span(8),
  graph('Nodes in the metrics, unless all', 'short', [
    `${OBJECT} {{state}}`,
    byObject(select('tributary_campaign_metric_nodes'), 'state'),
  ]).span(8),
  graph("Metrics on the evaluators' data", 'short', [
    `${OBJECT} {{metric}}`,
    byObject(select('tributary_campaign_evaluator_metric'), 'metric'),
  ]),
  graph('Evaluators', 'short', [
    `${OBJECT} {{state}}`,
    byObject(select('tributary_campaign_evaluators'), 'state'),
  ]),
]

const models = () => [
  list('Models', ['namespace', 'name', 'phase', 'reason'], select('tributary_model_info')),
  list('Gates', ['namespace', 'name', 'gate', 'verdict'], select('tributary_gate_info')),
  graph('Agents by state', 'short', ['{{state}}', total('tributary_model_agents', 'state')]),
  graph('Versions', 'none', [
    `${OBJECT} {{role}}`,
    byObject(select('tributary_model_version'), 'role'),
  ]).decimals(0),
  graph('Rollout step', 'none', [OBJECT, byObject(select('tributary_rollout_step'))]).decimals(0),
  graph('Gate values', 'percentunit', [
    `${OBJECT} {{gate}}`,
    byObject(select('tributary_gate_value'), 'gate'),
  ])
    .description('For latencyP95Seconds, the share of requests within the limit.')
    .span(12),
  graph('Gate samples', 'short', [
    `${OBJECT} {{gate}}`,
    byObject(select('tributary_gate_samples'), 'gate'),
  ]).span(12),
]

const devices = () => [
  list('Profiles', ['namespace', 'name', 'reason'], select('tributary_profile_info')),
  list(
    'Actuators',
    ['namespace', 'name', 'actuator'],
    select('tributary_actuator_fail_safe_devices'),
    'in fail-safe',
  ),
  graph('Collectors', 'short', ['{{state}}', total('tributary_profile_collectors', 'state')]),
  graph('Devices', 'short', [OBJECT, byObject(select('tributary_profile_devices'))]),
  graph('Dropped readings', 'short', [OBJECT, byObject(select('tributary_profile_dropped_readings'))]),
]

function inference() {
  const rate = (metric: string, labels: string, ...matchers: string[]): string =>
    `sum by (${labels}) (rate(${select(metric, `job="${JOBS.agent}"`, ...matchers)}[$__rate_interval]))`
  const labels = 'namespace, name, version'
  const requests = rate('tributary_agent_inference_requests_total', labels)
  const failures = rate('tributary_agent_inference_requests_total', labels, 'status=~"5.."')
  const legend = `${OBJECT} v{{version}}`
  return [
    graph('Requests', 'reqps', [legend, requests]),
    graph('Server errors', 'percentunit', [legend, `(${failures} or 0 * ${requests}) / ${requests}`]),
    graph('Latency, 95th percentile', 's', [
      legend,
      `histogram_quantile(0.95, ${rate('tributary_agent_inference_seconds_bucket', `${labels}, le`)})`,
    ]),
  ]
}

export const fleetLayout = (): Layout => ({
  title: 'Tributary / Fleet',
  variables: [
    variable('namespace', `label_values({${INFO}}, namespace)`),
    variable('name', `label_values({${INFO},namespace=~"$namespace"}, name)`),
  ],
  rows: {
    Summary: summary(),
    Campaigns: campaigns(),
    'Models and rollouts': models(),
    Devices: devices(),
    'Inference (needs monitoring.podMonitors.agents)': inference(),
  },
})
