// Optional NetworkPolicies for the operator and the hub. Agents and collectors on the host network are exempt.
import { k8s } from 'cdk8s-plus-27'
import type { Construct } from 'constructs'
import { TWINS_PORT } from '#federation/wire/twins-api.ts'
import { API_PORT, IS_API_ENABLED } from './api.ts'
import { HEALTH_PORT, HUB_PORT, metadata, selectorLabels } from './common.ts'
import { block, blockFrom, items, onlyIf } from './helm.ts'
import { TemplateChart } from './template-chart.ts'
import { ARE_TWINS_ENABLED } from './twins.ts'

const tcp = (port: number) => ({ protocol: 'TCP', port })
const podPeers = (component: 'operator' | 'hub') => [
  { podSelector: { matchLabels: selectorLabels(component) } },
]

/** Omitted when metricsFrom is empty, because a rule without peers allows everyone. Kubelet probes need no rule. */
const metrics = onlyIf('.Values.networkPolicy.metricsFrom', {
  from: block('networkPolicy.metricsFrom'),
  ports: [tcp(HEALTH_PORT)],
})

const twins = onlyIf(`and ${ARE_TWINS_ENABLED} .Values.networkPolicy.twinsFrom`, {
  from: block('networkPolicy.twinsFrom'),
  ports: [tcp(TWINS_PORT)],
})

/** Match by port only. No selector matches the API server or node-local DNS on every network plugin. */
const clusterServices = [
  blockFrom('tributary.apiServerRule'),
  { ports: [{ protocol: 'UDP', port: 53 }, tcp(53)] },
]

export class NetworkPolicyChart extends TemplateChart {
  constructor(scope: Construct, id: string) {
    super(scope, id)
    this.addPolicy('operator', {
      // No selector matches the API server. The operator authenticates it by its certificate.
      ingress: [metrics, onlyIf(IS_API_ENABLED, { ports: [tcp(API_PORT)] })],
      egress: [...clusterServices, { to: podPeers('hub'), ports: [tcp(HUB_PORT)] }],
    })
    this.addPolicy('hub', {
      ingress: [
        { from: podPeers('operator'), ports: [tcp(HUB_PORT)] },
        { from: block('networkPolicy.hubFrom'), ports: [tcp(HUB_PORT)] },
        metrics,
        twins,
      ],
      egress: [...clusterServices, items('networkPolicy.hubEgress')],
    })
  }

  private addPolicy(component: 'operator' | 'hub', rules: { ingress: unknown[]; egress: unknown[] }): void {
    const policy = new k8s.KubeNetworkPolicy(this, component, {
      metadata: metadata(component),
      spec: { podSelector: { matchLabels: selectorLabels(component) }, policyTypes: ['Ingress', 'Egress'] },
    })
    this.fill(policy, { '/spec/ingress': rules.ingress, '/spec/egress': rules.egress })
  }
}
