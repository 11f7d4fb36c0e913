// The DaemonSet that writes the quick start's data on each edge node. `helm test` runs a second such DaemonSet.
import { posix } from 'node:path'
import { GROUP } from '#crds/common/names.ts'
import { fromPod, imageFields, metadata as buildMetadata, resourceName, selectorLabels } from './common.ts'
import { block, blockFrom, onlyIf, renderTemplate } from './helm.ts'
import { edge } from './pod-values.ts'
import { QUICK_START } from './quick-start.ts'

export interface WriterSettings {
  readonly component: 'example' | 'test'
  readonly metadata: object
  /** Path of the data on the node. */
  readonly file: string
  /** Additional fields of the pod spec. They override the defaults, such as the agents' nodeSelector. */
  readonly pod?: object
  readonly containers?: readonly unknown[]
  readonly volumes?: readonly unknown[]
}

const DATA_DIR = '/example'

export const SMALL_CONTAINER = {
  ...imageFields('edgeAgent'),
  resources: { requests: { cpu: '10m', memory: '32Mi' }, limits: { memory: '128Mi' } },
  // The kubelet creates the hostPath directory as root, so allow root even if the agents run as another user.
  securityContext: { ...edge.securityContext, runAsNonRoot: false },
}

export function buildWriter({ component, metadata, file, ...extra }: WriterSettings): object {
  const writer = {
    name: 'data',
    ...SMALL_CONTAINER,
    // Request enough CPU that, even on a busy node, the file is written before a training pod looks for it.
    resources: { ...SMALL_CONTAINER.resources, requests: { cpu: '150m', memory: '32Mi' } },
    args: ['write-example', `--file=${DATA_DIR}/${posix.basename(file)}`, '--node=$(NODE_NAME)'],
    env: [fromPod('NODE_NAME', 'spec.nodeName')],
    volumeMounts: [{ name: 'data', mountPath: DATA_DIR }],
  }
  const data = { name: 'data', hostPath: { path: posix.dirname(file), type: 'DirectoryOrCreate' } }
  const pod = {
    serviceAccountName: resourceName('agent'),
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    dnsPolicy: 'Default',
    hostNetwork: onlyIf('.Values.agent.hostNetwork', true),
    imagePullSecrets: block('imagePullSecrets'),
    nodeSelector: blockFrom('tributary.agentNodeSelector'),
    affinity: blockFrom('tributary.agentAffinity'),
    tolerations: block('agent.tolerations'),
    securityContext: block('agent.podSecurityContext'),
    ...extra.pod,
    containers: [writer, ...(extra.containers ?? [])],
    volumes: [data, ...(extra.volumes ?? [])],
  }
  // The pod that reports the result of `helm test` lacks the `writes` label, so the DaemonSet cannot adopt and kill it.
  const matchLabels = { ...selectorLabels(component), [`${GROUP}/writes`]: 'example' }
  const template = {
    metadata: { labels: matchLabels, annotations: block('agent.podAnnotations') },
    spec: pod,
  }
  // An offline node must not hold up the update of the others.
  const updateStrategy = { rollingUpdate: { maxUnavailable: '100%' } }
  const spec = { selector: { matchLabels }, updateStrategy, template }
  return { apiVersion: 'apps/v1', kind: 'DaemonSet', metadata, spec }
}

export const exampleDataTemplate = (): string =>
  renderTemplate(
    buildWriter({ component: 'example', metadata: buildMetadata('example'), file: QUICK_START.file }),
  )
