// The alerting rules. docs/guides/runbook.md has a section for each.
//
// An alert's labels never hold a cause that may change, because a change would restart its `for` timer and page again.
// The description queries such causes instead.

export interface Alert {
  readonly severity: 'critical' | 'warning'
  readonly forSeconds: number
  /** True if the alert is about an object, and so has that object's namespace. */
  readonly isAboutObject?: true
  readonly expr: string
  readonly summary: string
  readonly description: string
}

/** Stands for monitoring.alerts.windowSeconds in an expression. */
export const WINDOW = '$WINDOW'

/** An agent that keeps crashing looks healthy while it runs, so shorter gaps in a rollout's failure do not count. */
export const MAX_GAP_SECONDS = 360
/** Stands for MAX_GAP_SECONDS, or the window if that is shorter. */
export const GAP = '$GAP'

export const JOBS = {
  operator: 'tributary-operator',
  hub: 'tributary-hub',
  agent: 'tributary-agent',
} as const

const HUB = `job="${JOBS.hub}"`
const OPERATOR = `job="${JOBS.operator}"`
const HUB_IS_UP = `up{${HUB}} == 1`
const OBJECTS_ARE_EXPORTED = 'tributary_objects_omitted'

const lastState = (alert: string, labels: string): string =>
  `max by (${labels}) (ALERTS{alertname="${alert}"})`

/**
 * Only the leading operator exports the metrics of objects. While there is none, the alert keeps its last state, so a
 * leader change neither resolves it nor restarts its timer.
 */
function keepWithoutLeader(
  alert: string,
  labels: string,
  expr: string,
  isKnown = OBJECTS_ARE_EXPORTED,
): string {
  return `max by (${labels}) (${expr})\nor (${lastState(alert, labels)} unless on () (${isKnown}))`
}

const OBJECT = '{{ $labels.namespace }}/{{ $labels.name }}'
const why = (kind: string): string =>
  `Run: kubectl tributary why -n {{ $labels.namespace }} ${kind}/{{ $labels.name }}`

/** A template pipeline that yields the object's samples of a metric, by reason. */
function queryReasons(metric: string, lookBackSeconds?: number): string {
  const selector = `${metric}{namespace='%s',name='%s'}`
  const samples = lookBackSeconds ? `last_over_time(${selector}[${lookBackSeconds}s])` : selector
  return `printf "max by (reason) (${samples})" $labels.namespace $labels.name | query | sortByLabel "reason"`
}

const reason = (metric: string, lookBackSeconds?: number): string =>
  `{{ with ${queryReasons(metric, lookBackSeconds)} }}{{ . | first | label "reason" }}{{ else }}unknown{{ end }}`

const nodeReasons = (pipeline: string): string =>
  `{{ range ${pipeline} }} {{ .Labels.reason }} on {{ .Value }} node(s).{{ end }}`

const CAMPAIGN_NODES = nodeReasons(queryReasons('tributary_campaign_problem_nodes'))
const STARTED = `process_start_time_seconds{${HUB}}`
/** A hub that crashes may never stay down for long. Like the kubelet, this forgives it after ten minutes. */
const RESTARTS = `changes(${STARTED}[${WINDOW}s]) >= 4 and time() - ${STARTED} < 600`
const SHORT_ATTEMPTS = `sum(increase(tributary_hub_rounds_total{${HUB},outcome="short"}[${WINDOW}s]))`
const ATTEMPTS = `sum(increase(tributary_hub_rounds_total{${HUB}}[${WINDOW}s]))`
const ACTIVE_CAMPAIGNS = 'tributary_campaign_last_progress_timestamp_seconds'

/** Events that only the operator's memory holds. The range outlasts a restart of the operator. */
const isRecent = (metric: string): string => `time() - max_over_time(${metric}[${WINDOW}s]) < ${WINDOW}`

const ROLLOUT_WAS_STUCK =
  'max by (namespace, name) (ALERTS{alertname="TributaryRolloutStuck",alertstate="firing"})'

/** Unlike an instant selector, this outlasts a failed scrape. */
const hubGauge = (metric: string): string => `last_over_time(${metric}{${HUB}}[5m])`

const FAIL_SAFE = 'tributary_actuator_fail_safe_devices'
const CONNECTED = 'tributary_profile_collectors{state="connected"}'

/**
 * Only connected collectors report their devices, so a cut node or a restarted hub looks like a recovery. A firing alert
 * stays until the collectors are back. The window limits that, because some node of a large fleet is always offline.
 */
const FAIL_SAFE_OUT_OF_SIGHT = [
  'max by (namespace, name, actuator) (ALERTS{alertname="TributaryActuatorFailSafe",alertstate="firing"})',
  `and on (namespace, name, actuator) max_over_time(${FAIL_SAFE}[${WINDOW}s]) > 0`,
  'and on (namespace, name) tributary_profile_info',
  `unless on (namespace, name) max by (namespace, name) (${CONNECTED})`,
  `>= max by (namespace, name) (max_over_time(${CONNECTED}[${WINDOW}s]))`,
].join('\n')

export const ALERTS = {
  TributaryHubDown: {
    severity: 'critical',
    forSeconds: 300,
    expr: `max(absent(${HUB_IS_UP}) or (${RESTARTS}))`,
    summary: 'The hub is down or keeps restarting.',
    description:
      'Cause: {{ with query "tributary_hub_pod_problem" }}{{ . | first | label "reason" }}{{ else }}' +
      `{{ if query \`${HUB_IS_UP}\` }}repeated restarts{{ else }}it does not answer scrapes{{ end }}{{ end }}. ` +
      'Campaigns and rollouts wait; running agents keep serving. Run: kubectl tributary status -A',
  },
  TributaryNoOperatorLeads: {
    severity: 'critical',
    forSeconds: 300,
    expr: `max(absent(tributary_leader{${OPERATOR}} == 1))`,
    summary: 'No operator holds the lease.',
    description:
      `Cause: {{ if query \`up{${OPERATOR}} == 1\` }}the running replicas cannot acquire the lease` +
      '{{ else }}no replica answers scrapes{{ end }}. No round starts, and statuses are stale. Run: kubectl tributary status -A',
  },
  TributaryHubDiskLow: {
    severity: 'critical',
    forSeconds: 300,
    // The hub's own threshold for VolumeAlmostFull. A local volume reports its node's whole disk, hence the 2 GiB.
    expr: `min(${hubGauge('tributary_hub_volume_free_bytes')}\n< clamp_max(0.15 * ${hubGauge('tributary_hub_volume_size_bytes')}, 2 * 1024 ^ 3))`,
    summary: "The hub's volume is almost full.",
    description:
      'Cause: only {{ $value | humanize1024 }}B are free. On a full volume, rounds and rollouts stop with DiskFull.',
  },
  TributaryHubDataLost: {
    severity: 'critical',
    forSeconds: 0,
    expr: `min(${isRecent('tributary_hub_data_lost_timestamp_seconds')})`,
    summary: 'The hub has lost data.',
    description:
      'Cause: its volume was emptied or replaced by an older one.' +
      '{{ with query "count(tributary_model_info{reason=\'HubDataLost\'})" }} {{ . | first | value }} model(s) have not recovered.{{ end }}' +
      '{{ with query "count(tributary_campaign_info{reason=\'HubDataLost\'})" }} {{ . | first | value }} campaign(s) have failed.{{ end }}' +
      ' Run: kubectl tributary status -A',
  },
  TributaryCertificateExpiring: {
    severity: 'warning',
    forSeconds: 600,
    // cert-manager renews its default certificates 30 days before they expire.
    expr: `min by (secret) (last_over_time(tributary_certificate_expiry_timestamp_seconds{${OPERATOR}}[5m])) - time() < 21 * 86400`,
    summary: 'A certificate expires within three weeks.',
    description:
      'Cause: the certificate in the Secret {{ $labels.secret }}, or its CA, ' +
      '{{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}.',
  },
  TributaryBackupOld: {
    severity: 'warning',
    forSeconds: 600,
    // A daily job may fail once.
    expr: `time() - max(last_over_time(tributary_backup_timestamp_seconds{${OPERATOR}}[5m])) > 2 * 86400`,
    summary: 'The last backup is more than two days old.',
    description:
      'Cause: no backup has succeeded for {{ $value | humanizeDuration }}. Run: kubectl tributary backup FILE',
  },
  TributaryHubBusy: {
    severity: 'warning',
    forSeconds: 600,
    expr: `max(rate(tributary_hub_event_loop_busy_seconds_total{${HUB}}[5m])) > 0.8`,
    summary: 'The hub is overloaded.',
    description:
      'Cause: its event loop is busy {{ $value | humanizePercentage }} of the time' +
      `{{ with query \`sum(tributary_hub_connections{${HUB}})\` }}, with {{ . | first | value }} connections{{ end }}.`,
  },
  TributaryConnectionsRefused: {
    severity: 'warning',
    forSeconds: 600,
    expr: `sum by (reason) (increase(tributary_hub_connections_refused_total{${HUB}}[5m])) > 0`,
    summary: 'The hub refuses connections.',
    description:
      'Cause: {{ if eq $labels.reason "full" }}its memory limit allows no more connections' +
      '{{ else }}too many clients connect at once{{ end }}. Refused nodes show as NotConnected.',
  },
  TributaryRoundExportFailing: {
    severity: 'warning',
    forSeconds: 1800,
    expr: `max(${hubGauge('tributary_hub_round_export_failing')}) == 1`,
    summary: 'The hub cannot write rounds to the bucket.',
    description:
      'Cause: see "failed to export rounds" in the log of the hub.' +
      '{{ with query "max(tributary_hub_round_export_pending_rounds)" }} {{ . | first | value }} round(s) are pending.{{ end }}',
  },
  TributaryRoundsShort: {
    severity: 'warning',
    forSeconds: 300,
    expr: keepWithoutLeader(
      'TributaryRoundsShort',
      '',
      `${SHORT_ATTEMPTS} >= 0.5 * ${ATTEMPTS}\nand ${SHORT_ATTEMPTS} >= 3 and on () ${ACTIVE_CAMPAIGNS}`,
    ),
    summary: 'At least half of the recent round attempts missed their quorum.',
    description:
      'Cause: too few updates arrive.' +
      nodeReasons(
        `query "topk(3, sum by (reason) (tributary_campaign_problem_nodes and on (namespace, name) ${ACTIVE_CAMPAIGNS}))" | sortByLabel "reason"`,
      ) +
      ' Run: kubectl tributary status -A',
  },
  TributaryCampaignStuck: {
    severity: 'warning',
    forSeconds: 300,
    isAboutObject: true,
    // Without the hub every campaign is stuck, and TributaryHubDown says why.
    expr: keepWithoutLeader(
      'TributaryCampaignStuck',
      'namespace, name',
      `time() - ${ACTIVE_CAMPAIGNS} > 2 * tributary_campaign_deadline_seconds\nand on () ${HUB_IS_UP}`,
      `${OBJECTS_ARE_EXPORTED} and on () ${HUB_IS_UP}`,
    ),
    summary: `Campaign ${OBJECT} has made no progress for twice its round deadline.`,
    description: `Cause: ${reason('tributary_campaign_info')}.${CAMPAIGN_NODES} ${why('federatedround')}`,
  },
  TributaryCampaignFailed: {
    severity: 'warning',
    forSeconds: 0,
    isAboutObject: true,
    expr: keepWithoutLeader(
      'TributaryCampaignFailed',
      'namespace, name, reason',
      `time() - tributary_campaign_failure_timestamp_seconds < ${WINDOW}`,
    ),
    summary: `Campaign ${OBJECT} has failed.`,
    description: `Cause: {{ $labels.reason }}.${CAMPAIGN_NODES} ${why('federatedround')}`,
  },
  TributaryRolloutStuck: {
    severity: 'warning',
    forSeconds: 1800,
    isAboutObject: true,
    // The gap also carries the timer over a restart of hub or operator. Only a firing alert outlasts a longer outage.
    expr: [
      `(max by (namespace, name) (max_over_time(tributary_rollout_blocked[${GAP}s]))`,
      'unless on (namespace, name) tributary_rollout_paused == 1)',
      `or (${ROLLOUT_WAS_STUCK} unless on () ${OBJECTS_ARE_EXPORTED})`,
      `or (${ROLLOUT_WAS_STUCK} and on (namespace, name) tributary_model_info{reason="HubUnreachable"})`,
    ].join('\n'),
    summary: `Model ${OBJECT} cannot be rolled out, or its agents fail.`,
    description:
      `Cause: ${reason('tributary_rollout_blocked', MAX_GAP_SECONDS)}.` +
      `${nodeReasons(queryReasons('tributary_model_failing_agents', MAX_GAP_SECONDS))} ${why('edgemodel')}`,
  },
  TributaryRolledBack: {
    severity: 'warning',
    forSeconds: 0,
    isAboutObject: true,
    expr: keepWithoutLeader(
      'TributaryRolledBack',
      'namespace, name, version, reason, gate',
      `${isRecent('tributary_rollout_rollback_timestamp_seconds')}\nand on (namespace, name) tributary_model_info`,
    ),
    summary: `Version {{ $labels.version }} of model ${OBJECT} was rolled back.`,
    description: `Cause: {{ $labels.reason }}{{ with $labels.gate }} ({{ . }}){{ end }}. ${why('edgemodel')}`,
  },
  TributaryActuatorFailSafe: {
    severity: 'critical',
    forSeconds: 60,
    isAboutObject: true,
    expr:
      keepWithoutLeader('TributaryActuatorFailSafe', 'namespace, name, actuator', `${FAIL_SAFE} > 0`) +
      `\nor (${FAIL_SAFE_OUT_OF_SIGHT})`,
    summary: `Actuator {{ $labels.actuator }} of profile ${OBJECT} has devices in fail-safe.`,
    description:
      `Cause: predictions have stopped{{ range ${queryReasons('tributary_profile_info')} }}` +
      `{{ if ne .Labels.reason "Collecting" }} ({{ .Labels.reason }}){{ end }}{{ end }}. ${why('deviceprofile')}`,
  },
} as const satisfies Record<string, Alert>

export type AlertName = keyof typeof ALERTS
export const ALERT_NAMES = Object.keys(ALERTS) as AlertName[]
