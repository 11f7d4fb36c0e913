// Tests the alerts with promtool, as Helm renders them. Series have one sample a minute. Needs no API server.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { stringify } from 'yaml'
import { run } from '#build/common/run.ts'
import { listDashboardQueries } from '#e2e/prometheus/dashboard-queries.ts'
import { ensurePromtool } from '#e2e/prometheus/promtool.ts'
import { find, NAMESPACE, renderMonitoring } from '../testing/helm.ts'
import { type Alert, ALERT_NAMES, type AlertName, ALERTS } from './alerts.ts'
import { dashboardFiles } from './templates.ts'

type Series = Record<string, string>

interface Firing {
  readonly labels?: Record<string, string>
  readonly summary?: string
  readonly description: string
}

interface Case {
  readonly name: string
  readonly series: Series
  /** By minute; null if the alert must not fire. */
  readonly at: Record<number, Firing | null>
}

const HUB = 'job="tributary-hub"'
const OBJECT = 'namespace="city",name="traffic"'
const IN_CITY = { namespace: 'city', name: 'traffic' }
const ALWAYS = '1+0x130'
const STATUS = 'Run: kubectl tributary status -A'
const why = (kind: string): string => `Run: kubectl tributary why -n city ${kind}/traffic`

/** The series of a leader that runs throughout. */
const led = (series: Series): Series => ({
  [`up{${HUB}}`]: ALWAYS,
  'tributary_objects_omitted{kind="EdgeModel"}': '0+0x130',
  ...series,
})

/** Constant series, from one operator until minute `at`, and from another three minutes later. */
function handedOver(at: number, constants: Record<string, number>): Series {
  const all = Object.entries({ 'tributary_objects_omitted{kind="EdgeModel"}': 0, ...constants })
  const entries = all.flatMap(([series, value]): [string, string][] => [
    [series.replace('}', ',pod="old"}'), `${value}+0x${at} stale`],
    [series.replace('}', ',pod="new"}'), `_x${at + 3} ${value}+0x100`],
  ])
  return { [`up{${HUB}}`]: ALWAYS, ...Object.fromEntries(entries) }
}

const EXPIRY =
  'tributary_certificate_expiry_timestamp_seconds{job="tributary-operator",secret="tributary-hub-tls"}'
const expiring = (when: string): Firing => ({
  labels: { secret: 'tributary-hub-tls' },
  description: `Cause: the certificate in the Secret tributary-hub-tls, or its CA, ${when}.`,
})
const hubDown = (cause: string): Firing => ({
  description: `Cause: ${cause}. Campaigns and rollouts wait; running agents keep serving. ${STATUS}`,
})
const noLeader = (cause: string): Firing => ({
  description: `Cause: ${cause}. No round starts, and statuses are stale. ${STATUS}`,
})
const stuck = (cause: string): Firing => ({
  labels: IN_CITY,
  summary: 'Campaign city/traffic has made no progress for twice its round deadline.',
  description: `Cause: ${cause}. ${why('federatedround')}`,
})
const failed = (cause: string): Firing => ({
  labels: { ...IN_CITY, reason: 'QuorumNotReached' },
  summary: 'Campaign city/traffic has failed.',
  description: `Cause: ${cause}. ${why('federatedround')}`,
})
const blocked = (cause: string): Firing => ({
  labels: IN_CITY,
  summary: 'Model city/traffic cannot be rolled out, or its agents fail.',
  description: `Cause: ${cause}. ${why('edgemodel')}`,
})
const ROLLED_BACK: Firing = {
  labels: { ...IN_CITY, version: '3', reason: 'GateFailed', gate: 'errorRate' },
  summary: 'Version 3 of model city/traffic was rolled back.',
  description: `Cause: GateFailed (errorRate). ${why('edgemodel')}`,
}
const failSafe = (detail: string): Firing => ({
  labels: { ...IN_CITY, actuator: 'signals' },
  summary: 'Actuator signals of profile city/traffic has devices in fail-safe.',
  description: `Cause: predictions have stopped${detail}. ${why('deviceprofile')}`,
})
const dataLost = (detail: string): Firing => ({
  description: `Cause: its volume was emptied or replaced by an older one.${detail} ${STATUS}`,
})

const PROGRESS = `tributary_campaign_last_progress_timestamp_seconds{${OBJECT}}`
const DEADLINE = `tributary_campaign_deadline_seconds{${OBJECT}}`
const FAILURE = `tributary_campaign_failure_timestamp_seconds{${OBJECT},reason="QuorumNotReached"}`
const UNREADABLE = `tributary_campaign_problem_nodes{${OBJECT},reason="DatasetUnreadable"}`
const BLOCKED = `tributary_rollout_blocked{${OBJECT},reason="AgentsFailing"}`
const ROLLBACK = `tributary_rollout_rollback_timestamp_seconds{${OBJECT},version="3",reason="GateFailed",gate="errorRate"}`
const FAIL_SAFE = `tributary_actuator_fail_safe_devices{${OBJECT},actuator="signals"}`
const CONNECTED = `tributary_profile_collectors{${OBJECT},state="connected"}`
const PROFILE = `tributary_profile_info{${OBJECT},reason="Collecting"}`
const NO_HUB = `tributary_model_info{${OBJECT},reason="HubUnreachable"}`
const MODEL = `tributary_model_info{${OBJECT}}`
const LOST = 'tributary_hub_data_lost_timestamp_seconds{kind="EdgeModel"}'
const attempts = (short: string, done: string): Series => ({
  [`tributary_hub_rounds_total{${HUB},outcome="short"}`]: short,
  [`tributary_hub_rounds_total{${HUB},outcome="done"}`]: done,
})
const volume = (free: string, size: number): Series => ({
  [`tributary_hub_volume_free_bytes{${HUB}}`]: free,
  [`tributary_hub_volume_size_bytes{${HUB}}`]: `${size}+0x30`,
})

const CASES: Record<AlertName, Case[]> = {
  TributaryHubDown: [
    {
      name: "fires with the pod's problem, and resolves",
      series: {
        [`up{${HUB}}`]: '1 0+0x10 1+0x10',
        'tributary_hub_pod_problem{reason="CrashLoopBackOff"}': '_ 1+0x10 stale',
      },
      at: { 5: null, 7: hubDown('CrashLoopBackOff'), 13: null },
    },
    { name: 'fires without a target', series: {}, at: { 6: hubDown('it does not answer scrapes') } },
    {
      name: 'fires for a hub that keeps restarting',
      series: { [`up{${HUB}}`]: ALWAYS, [`process_start_time_seconds{${HUB}}`]: '0+60x10 600+0x60' },
      at: { 10: hubDown('repeated restarts'), 21: null },
    },
    {
      name: 'is quiet during one restart',
      series: { [`up{${HUB}}`]: '1 0 0 1+0x10', [`process_start_time_seconds{${HUB}}`]: '0 _ _ 180+0x10' },
      at: { 2: null, 10: null },
    },
  ],
  TributaryNoOperatorLeads: [
    {
      name: "fires if only standbys run, whatever the hub's gauge says",
      series: {
        'up{job="tributary-operator"}': ALWAYS,
        'tributary_leader{job="tributary-operator"}': '0+0x9 1+0x5',
        [`tributary_leader{${HUB}}`]: ALWAYS,
      },
      at: { 6: noLeader('the running replicas cannot acquire the lease'), 11: null },
    },
    { name: 'fires without a target', series: {}, at: { 6: noLeader('no replica answers scrapes') } },
    {
      name: 'is quiet during a leader change',
      series: handedOver(5, { 'tributary_leader{job="tributary-operator"}': 1 }),
      at: { 7: null, 12: null },
    },
  ],
  TributaryHubDiskLow: [
    {
      name: 'fires on a full volume although a scrape fails, and resolves',
      series: volume('0+0x3 stale 0+0x4 5e9+0x5', 1e10),
      at: {
        6: {
          description: 'Cause: only 0B are free. On a full volume, rounds and rollouts stop with DiskFull.',
        },
        11: null,
      },
    },
    { name: 'is quiet with 5 % of a large disk', series: volume('5e10+0x30', 1e12), at: { 20: null } },
  ],
  TributaryHubDataLost: [
    {
      name: 'fires for an hour after a recovery, although the operator restarts',
      series: { [LOST]: '_x5 290+0x3 stale' },
      at: { 4: null, 6: dataLost(''), 60: dataLost(''), 66: null },
    },
    {
      name: 'fires until the models have recovered',
      series: { [LOST]: '0+60x100', [`tributary_model_info{${OBJECT},reason="HubDataLost"}`]: ALWAYS },
      at: { 90: dataLost(' 1 model(s) have not recovered.') },
    },
  ],
  TributaryCertificateExpiring: [
    {
      name: 'fires 20 days before, and resolves after a renewal',
      series: { [EXPIRY]: `${20 * 86_400 + 900}+0x20 ${90 * 86_400}+0x20` },
      at: { 15: expiring('expires in 20d 0h 0m 0s'), 25: null },
    },
    {
      name: 'keeps firing after the expiry',
      series: { [EXPIRY]: '60+0x20' },
      at: { 15: expiring('has expired') },
    },
    { name: 'is quiet 30 days before', series: { [EXPIRY]: `${30 * 86_400}+0x30` }, at: { 25: null } },
  ],
  TributaryBackupOld: [
    {
      name: 'fires after two days, and resolves after a backup',
      series: {
        'tributary_backup_timestamp_seconds{job="tributary-operator"}': `${900 - 3 * 86_400}+0x20 1200+0x20`,
      },
      at: {
        15: {
          description: 'Cause: no backup has succeeded for 3d 0h 0m 0s. Run: kubectl tributary backup FILE',
        },
        25: null,
      },
    },
    { name: 'is quiet if the command was never used', series: led({}), at: { 25: null } },
  ],
  TributaryHubBusy: [
    {
      name: 'fires at 90 %, and resolves',
      series: {
        [`tributary_hub_event_loop_busy_seconds_total{${HUB}}`]: '0+54x20 1080+0x10',
        [`tributary_hub_connections{${HUB}}`]: '9000+0x30',
      },
      at: {
        18: { description: 'Cause: its event loop is busy 90% of the time, with 9000 connections.' },
        25: null,
      },
    },
    {
      name: 'is quiet at 70 %',
      series: { [`tributary_hub_event_loop_busy_seconds_total{${HUB}}`]: '0+42x30' },
      at: { 25: null },
    },
  ],
  TributaryConnectionsRefused: [
    {
      name: 'fires while the hub is full, and resolves',
      series: { [`tributary_hub_connections_refused_total{${HUB},reason="full"}`]: '0+5x15 75+0x15' },
      at: {
        13: {
          labels: { reason: 'full' },
          description:
            'Cause: its memory limit allows no more connections. Refused nodes show as NotConnected.',
        },
        22: null,
      },
    },
    {
      name: 'is quiet for the burst after a restart',
      series: { [`tributary_hub_connections_refused_total{${HUB},reason="crowded"}`]: '0 900 2000+0x20' },
      at: { 6: null, 12: null },
    },
  ],
  TributaryRoundExportFailing: [
    {
      name: 'fires after half an hour, and resolves',
      series: {
        [`tributary_hub_round_export_failing{${HUB}}`]: '1+0x19 stale 1+0x19 0+0x5',
        [`tributary_hub_round_export_pending_rounds{${HUB}}`]: '12+0x40',
      },
      at: {
        29: null,
        31: {
          description: 'Cause: see "failed to export rounds" in the log of the hub. 12 round(s) are pending.',
        },
        42: null,
      },
    },
  ],
  TributaryRoundsShort: [
    {
      name: 'fires with the reasons of the nodes, and resolves when no campaign runs',
      series: led({ ...attempts('0+1x40', '0+1x40'), [PROGRESS]: '0+0x20 stale', [UNREADABLE]: '2+0x40' }),
      at: {
        15: { description: `Cause: too few updates arrive. DatasetUnreadable on 2 node(s). ${STATUS}` },
        22: null,
      },
    },
    {
      name: 'is quiet if most attempts succeed',
      series: led({ ...attempts('0+1x40', '0+2x40'), [PROGRESS]: ALWAYS }),
      at: { 30: null },
    },
    {
      name: 'is quiet for a single short attempt',
      series: led({ ...attempts('0 1+0x40', '0+0x40'), [PROGRESS]: ALWAYS }),
      at: { 30: null },
    },
  ],
  TributaryCampaignStuck: [
    {
      name: 'fires although the reason changes, and resolves with the next round',
      series: led({
        [PROGRESS]: '0+0x29 1800+0x10',
        [DEADLINE]: '600+0x40',
        [`tributary_campaign_info{${OBJECT},reason="RoundRunning"}`]: '1+0x23 stale',
        [`tributary_campaign_info{${OBJECT},reason="RetryingRound"}`]: '_x24 1+0x10',
        [UNREADABLE]: '2+0x40',
      }),
      at: { 24: null, 27: stuck('RetryingRound. DatasetUnreadable on 2 node(s)'), 31: null },
    },
    {
      name: 'keeps firing during a leader change',
      series: handedOver(30, { [PROGRESS]: 0, [DEADLINE]: 600 }),
      at: { 32: stuck('unknown'), 34: stuck('unknown') },
    },
    {
      name: 'is quiet while rounds complete',
      series: led({ [PROGRESS]: '0+60x60', [DEADLINE]: '600+0x60' }),
      at: { 50: null },
    },
    {
      name: 'is quiet for a suspended or ended campaign',
      series: led({ [DEADLINE]: '600+0x60' }),
      at: { 50: null },
    },
    {
      name: 'is quiet while the hub is down',
      series: led({ [PROGRESS]: '0+0x60', [DEADLINE]: '600+0x60', [`up{${HUB}}`]: '1 0+0x60' }),
      at: { 50: null },
    },
  ],
  TributaryCampaignFailed: [
    {
      name: 'fires for an hour with the reasons of the nodes',
      series: led({ [FAILURE]: '_x5 290+0x100', [UNREADABLE]: '2+0x100' }),
      at: { 4: null, 6: failed('QuorumNotReached. DatasetUnreadable on 2 node(s)'), 66: null },
    },
    {
      name: 'resolves when the campaign is deleted',
      series: led({ [FAILURE]: '0+0x5 stale' }),
      at: { 5: failed('QuorumNotReached'), 7: null },
    },
    {
      name: 'fires once throughout a leader change',
      series: handedOver(5, { [FAILURE]: 0 }),
      at: { 7: failed('QuorumNotReached'), 10: failed('QuorumNotReached') },
    },
  ],
  TributaryRolloutStuck: [
    {
      name: 'fires after half an hour with the reasons of the agents, and resolves',
      series: led({
        [BLOCKED]: '1+0x40 stale',
        [`tributary_model_failing_agents{${OBJECT},reason="DiskUnusable"}`]: '3+0x40',
      }),
      at: { 29: null, 31: blocked('AgentsFailing. DiskUnusable on 3 node(s)'), 47: null },
    },
    {
      name: 'fires for an agent that runs for a minute between crashes',
      series: led({ [BLOCKED]: '1 1 1 1 1 stale '.repeat(8).trim() }),
      at: { 31: blocked('AgentsFailing'), 35: blocked('AgentsFailing') },
    },
    {
      name: 'resolves when the rollout is paused',
      series: led({ [BLOCKED]: '1+0x40 stale', [`tributary_rollout_paused{${OBJECT}}`]: '0+0x40 1+0x9' }),
      at: { 42: null },
    },
    {
      name: 'keeps firing during a long outage of the hub',
      series: led({ [BLOCKED]: '1+0x40 stale', [NO_HUB]: '_x41 1+0x60' }),
      at: { 90: blocked('unknown') },
    },
    {
      name: 'does not begin during a long outage of the hub',
      series: led({ [BLOCKED]: '1 stale', [NO_HUB]: '_ 1+0x60' }),
      at: { 40: null },
    },
    {
      name: 'keeps its timer during a leader change',
      series: handedOver(20, { [BLOCKED]: 1 }),
      at: { 31: blocked('AgentsFailing') },
    },
    {
      name: 'keeps its timer while the hub restarts',
      series: led({
        [BLOCKED]: '1+0x19 stale _ 1+0x20',
        [NO_HUB]: '_x20 1 1 stale',
      }),
      at: { 31: blocked('AgentsFailing') },
    },
  ],
  TributaryRolledBack: [
    {
      name: 'fires for an hour, although the operator restarts and forgets',
      series: { ...handedOver(10, { [MODEL]: 1 }), [ROLLBACK]: '_x5 290+0x5 stale' },
      at: { 4: null, 6: ROLLED_BACK, 12: ROLLED_BACK, 60: ROLLED_BACK, 66: null },
    },
    {
      name: 'resolves when the model is deleted',
      series: led({ [MODEL]: '1+0x5 stale', [ROLLBACK]: '0+0x5 stale' }),
      at: { 7: null },
    },
  ],
  TributaryActuatorFailSafe: [
    {
      name: "fires with the profile's reason, and resolves",
      series: led({
        [FAIL_SAFE]: '0 2+0x5 0+0x5',
        [CONNECTED]: ALWAYS,
        [`tributary_profile_info{${OBJECT},reason="NoReadings"}`]: ALWAYS,
      }),
      at: { 0: null, 3: failSafe(' (NoReadings)'), 8: null },
    },
    {
      name: 'keeps firing for an hour after its collector is cut off',
      series: led({ [FAIL_SAFE]: '2+0x5 0+0x100', [CONNECTED]: '3+0x5 2+0x100', [PROFILE]: ALWAYS }),
      at: { 60: failSafe(''), 67: null },
    },
    {
      name: 'keeps firing until the collectors report to a restarted hub',
      series: led({
        [FAIL_SAFE]: '2+0x5 stale _ 0+0x9',
        [CONNECTED]: '3+0x5 stale 0 3+0x9',
        [PROFILE]: ALWAYS,
      }),
      at: { 6: failSafe(''), 7: failSafe(''), 9: null },
    },
    {
      name: 'resolves when the profile is deleted',
      series: led({ [FAIL_SAFE]: '2+0x5 stale', [CONNECTED]: '3+0x5 stale', [PROFILE]: '1+0x5 stale' }),
      at: { 7: null },
    },
    {
      name: 'keeps firing during a leader change',
      series: handedOver(5, { [FAIL_SAFE]: 2 }),
      at: { 7: failSafe('') },
    },
  ],
}

let dir: string
let promtool: string

beforeAll(async () => {
  dir = await mkdtemp(path.join(tmpdir(), 'alerts-'))
  promtool = await ensurePromtool()
  const { spec } = find(await renderMonitoring(), 'PrometheusRule', 'tributary')
  await writeFile(path.join(dir, 'rules.yml'), stringify(spec))
})

afterAll(async () => {
  await rm(dir, { recursive: true })
})

async function runPromtool(command: string, content: object): Promise<string> {
  await writeFile(path.join(dir, 'input.yml'), stringify(content, { aliasDuplicateObjects: false }))
  return run(promtool, [command, 'rules', 'input.yml'], { cwd: dir })
}

function toExpectedAlert(name: AlertName, { labels, summary, description }: Firing): object {
  const alert: Alert = ALERTS[name]
  return {
    exp_labels: { severity: alert.severity, namespace: NAMESPACE, ...labels },
    exp_annotations: {
      summary: summary ?? alert.summary,
      description,
      runbook: `docs/guides/runbook.md#${name.toLowerCase()}`,
    },
  }
}

describe('alerts', () => {
  it.each(ALERT_NAMES)('%s fires and stays quiet as its cases expect', async (alertname) => {
    const outcomes = CASES[alertname].flatMap(({ at }) => Object.values(at).map((firing) => firing !== null))
    expect(new Set(outcomes)).toEqual(new Set([true, false]))
    const tests = CASES[alertname].map(({ name, series, at }) => ({
      name,
      interval: '1m',
      input_series: Object.entries(series).map(([series, values]) => ({ series, values })),
      alert_rule_test: Object.entries(at).map(([minute, firing]) => ({
        alertname,
        eval_time: `${minute}m`,
        exp_alerts: firing ? [toExpectedAlert(alertname, firing)] : [],
      })),
    }))
    expect(await runPromtool('test', { rule_files: ['rules.yml'], tests })).toContain('SUCCESS')
  })
})

describe('dashboards', () => {
  it('have only valid PromQL', async () => {
    const queries = Object.values(dashboardFiles()).flatMap(listDashboardQueries)
    const rules = queries.map(({ expr }, index) => ({ record: `query${index}`, expr }))
    expect(await runPromtool('check', { groups: [{ name: 'all', rules }] })).toContain(
      `${rules.length} rules found`,
    )
  })
})
