// The operator's Deployment. One replica is the leader; the others wait for its Lease.
import { k8s } from 'cdk8s-plus-27'
import type { Construct } from 'constructs'
import { operatorProtection } from './agent-protection.ts'
import { apiVariable, operatorApiPort } from './api.ts'
import { action, onlyIf, plain, text } from './helm.ts'
import {
  fromPod,
  HEALTH_PORT,
  healthProbes,
  imageFields,
  imageReference,
  LOG_LEVEL,
  metadata,
  resourceName,
  podValues,
  selectorLabels,
  TOKEN_FILE,
  tokenMount,
  operatorTokenVolume,
  variable,
} from './common.ts'
import { TemplateChart } from './template-chart.ts'
import { operatorTwinsVariable } from './twins.ts'

const ENVIRONMENT = '/spec/template/spec/containers/0/env'

const environment: k8s.EnvVar[] = [
  fromPod('POD_NAME', 'metadata.name'),
  fromPod('POD_NAMESPACE', 'metadata.namespace'),
  // The operator passes this address to training pods. Edge nodes are given no other address.
  variable('TRIBUTARY_HUB_ADDRESS', action('include "tributary.hubAddress" . | quote')),
  variable('TRIBUTARY_EDGE_PROXY', text('proxy.edge')),
  variable('TRIBUTARY_EDGE_AGENT_IMAGE', action(imageReference('edgeAgent'))),
  variable('TRIBUTARY_EDGE_AGENT_PULL_POLICY', action('.Values.image.edgeAgent.pullPolicy')),
  variable('TRIBUTARY_CAMPAIGNS_FOLDER', action('.Values.training.storePath | quote')),
  variable('TRIBUTARY_AGENT_FOLDER', action('.Values.agent.storePath | quote')),
  variable('TRIBUTARY_AGENT_PORT', text('agent.port')),
  variable('TRIBUTARY_AGENT_RESOURCES', action('.Values.agent.resources | toJson | quote')),
  variable('TRIBUTARY_COLLECTOR', action('.Values.collector | toJson | quote')),
  variable('TRIBUTARY_ALLOWED_TRAINERS', action('include "tributary.allowedTrainers" . | quote')),
  // This Deployment owns the Lease and the list of deleted campaigns, so uninstalling removes them.
  variable('TRIBUTARY_DEPLOYMENT_NAME', resourceName('operator')),
  variable('TRIBUTARY_KEEP_KEYS', text('hub.persistence.keep')),
  TOKEN_FILE,
  LOG_LEVEL,
  variable('TRIBUTARY_REQUEST_TIMEOUT_SECONDS', text('operator.requestTimeoutSeconds')),
  variable('TRIBUTARY_CAMPAIGN_RECORD_LIMIT', text('operator.campaignRecordLimit')),
  variable('TRIBUTARY_LEASE_DURATION_SECONDS', text('operator.leaderElection.leaseDurationSeconds')),
  variable('TRIBUTARY_LEASE_RENEW_DEADLINE_SECONDS', action('include "tributary.renewDeadline" . | quote')),
  variable('TRIBUTARY_LEASE_RETRY_PERIOD_SECONDS', text('operator.leaderElection.retryPeriodSeconds')),
]

const objectMetricsVariable = onlyIf(
  '.Values.monitoring.enabled',
  variable('TRIBUTARY_OBJECT_METRICS', action('.Values.monitoring.objects | toJson | quote')),
)

const container: k8s.Container = {
  name: 'operator',
  ...imageFields('operator'),
  args: ['operator'],
  env: environment,
  ports: [{ name: 'health', containerPort: HEALTH_PORT }],
  ...healthProbes,
  terminationMessagePolicy: 'FallbackToLogsOnError',
  volumeMounts: [tokenMount],
}

/** A replica on another node keeps the APIService available. With one node, all replicas still run there. */
const spread: k8s.TopologySpreadConstraint = {
  topologyKey: 'kubernetes.io/hostname',
  maxSkew: 1,
  whenUnsatisfiable: 'ScheduleAnyway',
  labelSelector: { matchLabels: selectorLabels('operator') },
  // Otherwise the pods that an upgrade replaces would count, and the new ones could end up together.
  matchLabelKeys: ['pod-template-hash'],
}

export class OperatorChart extends TemplateChart {
  constructor(scope: Construct, id: string) {
    super(scope, id)
    const deployment = new k8s.KubeDeployment(this, 'deployment', {
      metadata: metadata('operator'),
      spec: {
        selector: { matchLabels: selectorLabels('operator') },
        template: {
          metadata: { labels: selectorLabels('operator') },
          spec: {
            serviceAccountName: resourceName('operator'),
            automountServiceAccountToken: true,
            terminationGracePeriodSeconds: 30,
            topologySpreadConstraints: [spread],
            containers: [container],
            volumes: [operatorTokenVolume],
          },
        },
      },
    })
    this.fill(deployment, { '/spec/replicas': plain('operator.replicas'), ...podValues('operator') })
    const variables = [
      ...operatorProtection[ENVIRONMENT],
      apiVariable,
      operatorTwinsVariable,
      objectMetricsVariable,
      onlyIf('.Values.hub.tlsSecret', variable('TRIBUTARY_HUB_TLS_SECRET', text('hub.tlsSecret'))),
    ]
    this.append(deployment, { ...operatorProtection, ...operatorApiPort, [ENVIRONMENT]: variables })
  }
}
