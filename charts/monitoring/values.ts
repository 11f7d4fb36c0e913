// The values under `monitoring`.
import { z } from 'zod'
import { MAX_ALERT_WINDOW_SECONDS } from '#operator/metrics/campaigns.ts'
import { ObjectMetricsSettings } from '#operator/metrics/settings.ts'
import { Annotations } from '../pod-values.ts'
import { ALERT_NAMES } from './alerts.ts'

const Labels = z.record(z.string(), z.string().max(63)).default({})
const enabled = (description: string) => z.boolean().default(true).describe(description)

const PodMonitors = z
  .strictObject({
    enabled: enabled('If true, PodMonitors scrape the operator and the hub.'),
    agents: z
      .boolean()
      .default(false)
      .describe(
        'If true, agents are scraped too. Prometheus must reach agent.port of the edge nodes, and stores over 100 series for each. No alert needs them.',
      ),
    agentTlsConfig: z
      .record(z.string(), z.unknown())
      .default({})
      .describe("The PodMonitor's tlsConfig for the agents. Required to scrape agents that have agent.tls."),
  })
  .prefault({})
  .describe("PodMonitors. They need the Prometheus Operator's CRDs.")

const AlertOverride = z.strictObject({
  enabled: z.boolean().optional().describe('If false, the alert is omitted.'),
  forSeconds: z.int().min(0).max(86_400).optional().describe('How long the condition must hold.'),
  severity: z.string().min(1).max(63).optional().describe('Value of the label severity.'),
})

const Alerts = z
  .strictObject({
    enabled: enabled('If true, a PrometheusRule holds the alerts.'),
    labels: z
      .record(z.string().regex(/^[a-zA-Z][a-zA-Z0-9_]*$/), z.string())
      .default({})
      .describe('Labels added to every alert, for routing.'),
    runbookUrl: z
      .string()
      .regex(/^$|^https?:\/\/[^\s#{}]+$/)
      .default('')
      .describe(
        'URL of your copy of docs/guides/runbook.md, for the annotation runbook_url. Empty: the annotation runbook names the file.',
      ),
    windowSeconds: z
      .int()
      .min(60)
      .max(MAX_ALERT_WINDOW_SECONDS)
      .default(3600)
      .describe(
        'How long the alert for a failed campaign, a rollback or data loss fires, and the period in which attempts are counted.',
      ),
    overrides: z
      .partialRecord(z.enum(ALERT_NAMES), AlertOverride)
      .default({})
      .describe('By alert name: enabled, forSeconds and severity.'),
  })
  .prefault({})
  .describe("Alerts. They need the Prometheus Operator's CRDs.")

const Dashboards = z
  .strictObject({
    enabled: enabled("If true, two ConfigMaps hold dashboards for Grafana's sidecar."),
    namespace: z
      .string()
      .regex(/^$|^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/)
      .default('')
      .describe('Namespace of the ConfigMaps. Empty: the release namespace.'),
    label: z.string().min(1).default('grafana_dashboard').describe('Label that the sidecar selects.'),
    labelValue: z.string().max(63).default('1').describe('Value of that label.'),
    annotations: Annotations.default({}).describe('Annotations of the ConfigMaps, for example for a folder.'),
  })
  .prefault({})
  .describe('Grafana dashboards.')

export const Monitoring = z
  .strictObject({
    enabled: z
      .boolean()
      .default(false)
      .describe(
        'If true, the operator exports metrics of campaigns, models and profiles, and the other monitoring values apply.',
      ),
    labels: Labels.describe(
      'Labels of the PodMonitors and the PrometheusRule, for the selectors of your Prometheus, such as release: kube-prometheus-stack.',
    ),
    intervalSeconds: z
      .int()
      .min(1)
      .max(120)
      .default(30)
      .describe('Interval of scrapes and rule evaluations.'),
    objects: ObjectMetricsSettings.prefault({}).describe('Metrics of campaigns, models and profiles.'),
    podMonitors: PodMonitors,
    alerts: Alerts,
    dashboards: Dashboards,
  })
  .prefault({})
  .describe('Prometheus metrics, alerts and Grafana dashboards.')
