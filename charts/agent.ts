// The agents: two pods on every edge node, which need no Service and no cluster DNS. One serves the models in a folder of
// the node. It has no token volume, which only the API server can fill, so a platform that keeps its pods on the node starts it
// without the cloud. The other one has the token, and fetches models from the hub into that folder.
// Root without capabilities: a folder that the kubelet makes belongs to root.
import { k8s } from 'cdk8s-plus-27'
import type { Construct } from 'constructs'
import { agentProtection, HAS_TLS } from './agent-protection.ts'
import {
  fromPod,
  imageOf,
  MADE_BY_OPERATOR,
  metadata,
  nameOf,
  podValues,
  probe,
  restrictedContainer,
  selectorLabels,
  tokenMount,
  tokenVolume,
  variable,
} from './common.ts'
import { action, block, blockFrom, onlyIf, plain, text } from './helm.ts'
import { TemplateChart } from './template-chart.ts'

const STORE_FOLDER = '/var/lib/tributary'

/** From the ConfigMap that the operator makes at its first start; the pod waits for it. */
const trusted = (name: string, key: string): k8s.EnvVar => ({
  name,
  valueFrom: { configMapKeyRef: { name: MADE_BY_OPERATOR.trust, key } },
})

/** Of both pods. */
const perNode = {
  '/spec/template/spec/hostNetwork': onlyIf('.Values.agent.hostNetwork', true),
  '/spec/updateStrategy': blockFrom('tributary.agentUpdateStrategy'),
}

const common = {
  ...imageOf('edgeAgent'),
  securityContext: { ...restrictedContainer, runAsUser: 0 },
  // The end of the log would go into the pod's status. The agent writes its last words itself.
  terminationMessagePolicy: 'File',
}

const storeMount: k8s.VolumeMount = { name: 'store', mountPath: STORE_FOLDER }

const serving: k8s.Container = {
  name: 'agent',
  ...common,
  args: ['serve', `--state-folder=${STORE_FOLDER}`, '--port', text('agent.port')],
  // Only what is public: the Secrets of the hub hold private keys and stay with the hub.
  env: [trusted('TRIBUTARY_SIGNING_PUBLIC_KEY', 'signing.pub'), fromPod('TRIBUTARY_POD_UID', 'metadata.uid')],
  // hostPort is given by the API server when the pod is in the node's network.
  ports: [{ name: 'predict', containerPort: 8000 }],
  livenessProbe: probe('/v2/health/live', 'predict'),
  readinessProbe: probe('/v2/health/ready', 'predict'),
  volumeMounts: [storeMount],
}

const fetching: k8s.Container = {
  name: 'fetcher',
  ...common,
  args: ['fetch', `--state-folder=${STORE_FOLDER}`],
  env: [
    variable('TRIBUTARY_HUB_ADDRESS', action('include "tributary.hubAddress" . | quote')),
    trusted('TRIBUTARY_HUB_CA', 'ca.crt'),
    fromPod('TRIBUTARY_POD_UID', 'metadata.uid'),
    variable('HTTPS_PROXY', text('proxy.edge')),
  ],
  volumeMounts: [tokenMount, storeMount],
}

export class AgentChart extends TemplateChart {
  constructor(scope: Construct, id: string) {
    super(scope, id)
    const serves = this.addDaemonSet('agent', serving, [])
    this.fill(serves, {
      ...perNode,
      ...podValues('agent'),
      '/spec/template/spec/runtimeClassName': onlyIf(
        '.Values.agent.runtimeClassName',
        text('agent.runtimeClassName'),
      ),
      '/spec/template/spec/containers/0/env/2': onlyIf(
        '.Values.agent.gpu',
        variable('TRIBUTARY_GPU', 'true'),
      ),
      '/spec/template/spec/containers/0/ports/0/containerPort': plain('agent.port'),
      '/spec/template/spec/containers/0/livenessProbe/httpGet/scheme': onlyIf(HAS_TLS, 'HTTPS'),
      '/spec/template/spec/containers/0/readinessProbe/httpGet/scheme': onlyIf(HAS_TLS, 'HTTPS'),
    })
    this.append(serves, agentProtection)
    const fetches = this.addDaemonSet('agent-fetcher', fetching, [tokenVolume])
    this.fill(fetches, {
      ...perNode,
      ...podValues('agent'),
      '/spec/template/metadata/annotations': block('agent.fetcher.podAnnotations'),
      '/spec/template/spec/containers/0/resources': block('agent.fetcher.resources'),
    })
  }

  private addDaemonSet(
    component: 'agent' | 'agent-fetcher',
    container: k8s.Container,
    volumes: k8s.Volume[],
  ): k8s.KubeDaemonSet {
    const store = { path: text('agent.storePath'), type: 'DirectoryOrCreate' }
    return new k8s.KubeDaemonSet(this, component, {
      metadata: metadata(component),
      spec: {
        selector: { matchLabels: selectorLabels(component) },
        template: {
          metadata: { labels: selectorLabels(component) },
          spec: {
            serviceAccountName: nameOf('agent'),
            automountServiceAccountToken: false,
            enableServiceLinks: false,
            dnsPolicy: 'Default',
            securityContext: { seccompProfile: { type: 'RuntimeDefault' } },
            terminationGracePeriodSeconds: 30,
            containers: [container],
            volumes: [...volumes, { name: 'store', hostPath: store }],
          },
        },
      },
    })
  }
}
