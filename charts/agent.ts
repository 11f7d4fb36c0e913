// The two agent DaemonSets. The fetcher has the token and downloads models to a host directory. The server has no token
// volume, so it can start offline on platforms that cache pods. Neither needs a Service or cluster DNS. Both run as
// root without capabilities, because the kubelet creates directories owned by root.
import { k8s } from 'cdk8s-plus-27'
import type { Construct } from 'constructs'
import { SURGE_LABEL } from '#crds/common/names.ts'
import { agentProtection, HAS_TLS } from './agent-protection.ts'
import {
  fromPod,
  imageFields,
  CREATED_BY_OPERATOR,
  metadata,
  resourceName,
  podValues,
  probe,
  selectorLabels,
  tokenMount,
  tokenVolume,
  trustFile,
  variable,
} from './common.ts'
import { action, block, blockFrom, onlyIf, plain, text } from './helm.ts'
import { TemplateChart } from './template-chart.ts'

const STORE_DIR = '/var/lib/tributary'
const TRUST_DIR = '/etc/tributary/trust'

/** Reads a key from the ConfigMap that the operator creates on first start. The pod waits until it exists. */
const fromTrustConfigMap = (name: string, key: string): k8s.EnvVar => ({
  name,
  valueFrom: { configMapKeyRef: { name: CREATED_BY_OPERATOR.trust, key } },
})

const SURGES = '.Values.agent.surge'
/** On the host network, a declared port is a host port, and the scheduler would keep a second agent off the node. */
export const HAS_UNDECLARED_PORT = `and ${SURGES} .Values.agent.hostNetwork`

const daemonSetFields = {
  '/spec/template/spec/hostNetwork': onlyIf('.Values.agent.hostNetwork', true),
  '/spec/updateStrategy': blockFrom('tributary.agentUpdateStrategy'),
}

const common = {
  ...imageFields('edgeAgent'),
  // FallbackToLogsOnError would copy the log tail into the pod status. The agent writes its own termination message.
  terminationMessagePolicy: 'File',
}

const storeMount: k8s.VolumeMount = { name: 'store', mountPath: STORE_DIR }

const serving: k8s.Container = {
  name: 'agent',
  ...common,
  args: ['serve', `--state-folder=${STORE_DIR}`, '--port', text('agent.port')],
  // Public keys only: the hub's Secrets hold private keys and are never mounted here.
  env: [
    fromTrustConfigMap('TRIBUTARY_SIGNING_PUBLIC_KEY', 'signing.pub'),
    fromPod('TRIBUTARY_POD_UID', 'metadata.uid'),
    // A variable and not a flag, because older images reject unknown flags.
    variable('TRIBUTARY_SIGNING_PUBLIC_KEY_FILE', `${TRUST_DIR}/signing.pub`),
  ],
  volumeMounts: [storeMount, { name: 'trust', mountPath: TRUST_DIR, readOnly: true }],
}

function probeAgent(path: string): object {
  const port = action(`ternary .Values.agent.port "predict" ${SURGES}`)
  return { ...probe(path, 'predict'), httpGet: { path, port, scheme: onlyIf(HAS_TLS, 'HTTPS') } }
}

/** Services and the next nodes of a rolling update wait for the readiness probe, or else for the startup probe. */
const servingFields = {
  [`/spec/template/metadata/labels/${SURGE_LABEL.replace('/', '~1')}`]: onlyIf(
    SURGES,
    action('"true" | quote'),
  ),
  '/spec/template/spec/containers/0/ports': onlyIf(`not (${HAS_UNDECLARED_PORT})`, [
    { name: 'predict', containerPort: plain('agent.port') },
  ]),
  '/spec/template/spec/containers/0/livenessProbe': probeAgent('/v2/health/live'),
  '/spec/template/spec/containers/0/readinessProbe': onlyIf(`not ${SURGES}`, {
    ...probeAgent('/v2/health/ready?scope=pod'),
    periodSeconds: 2,
    failureThreshold: 30,
  }),
  // The old agent would answer an HTTP probe. An agent that is not ready may serve other models, so it is never killed.
  '/spec/template/spec/containers/0/startupProbe': onlyIf(SURGES, {
    exec: { command: ['/usr/local/bin/node', '/app/main.mjs', 'await-ready'] },
    periodSeconds: 2,
    timeoutSeconds: 90,
    failureThreshold: 1_000_000,
  }),
}

const surge = onlyIf(SURGES, variable('TRIBUTARY_SURGE', action('include "tributary.agentSurge" . | quote')))

const tfliteDownloads = onlyIf(
  '.Values.agent.tfliteDownloads',
  variable('TRIBUTARY_TFLITE_DOWNLOADS', action('join "," .Values.agent.tfliteDownloads | quote')),
)

const fetching: k8s.Container = {
  name: 'fetcher',
  ...common,
  args: ['fetch', `--state-folder=${STORE_DIR}`],
  env: [
    variable('TRIBUTARY_HUB_ADDRESS', action('include "tributary.hubAddress" . | quote')),
    fromTrustConfigMap('TRIBUTARY_HUB_CA', 'ca.crt'),
    fromPod('TRIBUTARY_POD_UID', 'metadata.uid'),
    variable('HTTPS_PROXY', text('proxy.edge')),
    variable('NODE_OPTIONS', '--max-semi-space-size=1'),
  ],
  volumeMounts: [tokenMount, storeMount],
}

export class AgentChart extends TemplateChart {
  constructor(scope: Construct, id: string) {
    super(scope, id)
    const server = this.addDaemonSet('agent', serving, [
      { name: 'trust', projected: { sources: [trustFile('signing.pub')] } },
    ])
    this.fill(server, {
      ...daemonSetFields,
      ...podValues('agent'),
      ...servingFields,
      '/spec/updateStrategy': blockFrom('tributary.servingUpdateStrategy'),
      '/spec/template/spec/runtimeClassName': onlyIf(
        '.Values.agent.runtimeClassName',
        text('agent.runtimeClassName'),
      ),
      '/spec/template/spec/containers/0/env/2': onlyIf(
        '.Values.agent.gpu',
        variable('TRIBUTARY_GPU', 'true'),
      ),
    })
    this.append(server, {
      ...agentProtection,
      '/spec/template/spec/containers/0/env': [tfliteDownloads, surge],
    })
    const fetcher = this.addDaemonSet('agent-fetcher', fetching, [tokenVolume])
    this.fill(fetcher, {
      ...daemonSetFields,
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
            serviceAccountName: resourceName('agent'),
            automountServiceAccountToken: false,
            enableServiceLinks: false,
            dnsPolicy: 'Default',
            terminationGracePeriodSeconds: 30,
            containers: [container],
            volumes: [...volumes, { name: 'store', hostPath: store }],
          },
        },
      },
    })
  }
}
