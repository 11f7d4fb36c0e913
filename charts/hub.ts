// The hub's StatefulSet and Service. The pod waits for the Secrets that the operator creates on first start.
import { k8s } from 'cdk8s-plus-27'
import type { Construct } from 'constructs'
import {
  fromPod,
  HEALTH_PORT,
  healthProbes,
  HUB_PORT,
  imageFields,
  LOG_LEVEL,
  CREATED_BY_OPERATOR,
  metadata,
  resourceName,
  podValues,
  SECRET_MODE,
  selectorLabels,
  variable,
} from './common.ts'
import { action, block, onlyIf, plain, text } from './helm.ts'
import { TemplateChart } from './template-chart.ts'
import { hubTwins } from './twins.ts'
import type { ValuePath } from './values.ts'

const TLS_DIR = '/etc/tributary/tls'
const SIGNING_DIR = '/etc/tributary/signing'
const CA_DIR = '/etc/tributary/authorities'
const CA_FILE = 'ca.crt'
const PUBLISHING_DIR = '/etc/tributary/publishing'
const DATA_DIR = '/var/lib/tributary'

const isPersistence = (type: string): string => `eq .Values.hub.persistence.type "${type}"`

const container: k8s.Container = {
  name: 'hub',
  ...imageFields('operator'),
  args: ['hub'],
  env: [
    fromPod('POD_NAMESPACE', 'metadata.namespace'),
    variable('TRIBUTARY_OPERATOR_SERVICE_ACCOUNT', resourceName('operator')),
    variable('TRIBUTARY_AGENT_SERVICE_ACCOUNT', resourceName('agent')),
    variable('TRIBUTARY_TLS_FOLDER', TLS_DIR),
    variable('TRIBUTARY_SIGNING_FOLDER', SIGNING_DIR),
    variable('TRIBUTARY_DATA_FOLDER', DATA_DIR),
    variable('TRIBUTARY_PUBLISHING_FOLDER', PUBLISHING_DIR),
    variable('TRIBUTARY_ROUND_EXPORT_URI', action('include "tributary.roundExportUri" . | quote')),
    variable('TRIBUTARY_ALLOWED_SOURCES', action('join " " .Values.hub.allowedSources | quote')),
    variable('TRIBUTARY_SOURCE_SECRETS', action('.Values.hub.sourceSecrets | quote')),
    // Without `int`, Helm renders the value 1000000 from a values file as 1e+06.
    variable('TRIBUTARY_ORPHAN_GRACE_SECONDS', action('.Values.hub.orphanGraceSeconds | int | quote')),
    LOG_LEVEL,
    // Model downloads and exports use these proxy variables. The Kubernetes client ignores them.
    variable('HTTPS_PROXY', text('proxy.hub')),
    variable('NO_PROXY', action('join "," .Values.proxy.exceptions | quote')),
    variable(
      'NODE_EXTRA_CA_CERTS',
      action(`ternary "${CA_DIR}/${CA_FILE}" "" (ne .Values.authorities.configMap "") | quote`),
    ),
  ],
  ports: [
    { name: 'hub', containerPort: HUB_PORT },
    { name: 'health', containerPort: HEALTH_PORT },
  ],
  ...healthProbes,
  terminationMessagePolicy: 'FallbackToLogsOnError',
  volumeMounts: [
    { name: 'tls', mountPath: TLS_DIR, readOnly: true },
    { name: 'signing', mountPath: SIGNING_DIR, readOnly: true },
    { name: 'data', mountPath: DATA_DIR },
  ],
}

const volumes: k8s.Volume[] = [
  {
    name: 'tls',
    secret: { secretName: CREATED_BY_OPERATOR.hubTls, defaultMode: SECRET_MODE },
  },
  {
    name: 'signing',
    secret: { secretName: CREATED_BY_OPERATOR.signingKey, defaultMode: SECRET_MODE },
  },
]

const dataVolumes = [
  onlyIf(isPersistence('HostPath'), {
    name: 'data',
    hostPath: { path: text('hub.persistence.hostPath'), type: 'Directory' },
  }),
  onlyIf(isPersistence('EmptyDir'), {
    name: 'data',
    emptyDir: { sizeLimit: text('hub.persistence.size') },
  }),
]

const hasAuthorities = '.Values.authorities.configMap'
const authorities = {
  '/spec/template/spec/volumes/0': onlyIf(hasAuthorities, {
    name: 'authorities',
    configMap: {
      name: text('authorities.configMap'),
      items: [{ key: text('authorities.key'), path: CA_FILE }],
    },
  }),
  '/spec/template/spec/containers/0/volumeMounts/0': onlyIf(hasAuthorities, {
    name: 'authorities',
    mountPath: CA_DIR,
    readOnly: true,
  }),
}

/** Mounts an optional Secret. If it is missing, the hub starts, but exports wait. `at` is the volume index. */
const credentials = (name: string, path: ValuePath, at: number): Record<string, unknown> => ({
  [`/spec/template/spec/volumes/${at}`]: onlyIf(`.Values.${path}`, {
    name,
    secret: { secretName: text(path), defaultMode: SECRET_MODE, optional: true },
  }),
  [`/spec/template/spec/containers/0/volumeMounts/${at}`]: onlyIf(`.Values.${path}`, {
    name,
    mountPath: `${PUBLISHING_DIR}/${name}`,
    readOnly: true,
  }),
})

const claim = {
  metadata: { name: 'data', labels: selectorLabels('hub') },
  spec: {
    accessModes: ['ReadWriteOnce'],
    storageClassName: onlyIf(
      '.Values.hub.persistence.storageClassName',
      text('hub.persistence.storageClassName'),
    ),
    resources: { requests: { storage: text('hub.persistence.size') } },
  },
}

export class HubChart extends TemplateChart {
  constructor(scope: Construct, id: string) {
    super(scope, id)
    this.addService()
    const statefulSet = new k8s.KubeStatefulSet(this, 'statefulset', {
      metadata: metadata('hub'),
      spec: {
        serviceName: resourceName('hub'),
        replicas: 1,
        selector: { matchLabels: selectorLabels('hub') },
        template: {
          metadata: { labels: selectorLabels('hub') },
          spec: {
            serviceAccountName: resourceName('hub'),
            automountServiceAccountToken: true,
            terminationGracePeriodSeconds: 30,
            containers: [container],
            volumes,
          },
        },
      },
    })
    this.fill(statefulSet, {
      ...podValues('hub'),
      '/spec/template/spec/volumes/-': dataVolumes[0],
      '/spec/template/spec/volumes/2': dataVolumes[1],
      ...authorities,
      ...credentials('registries', 'hub.publish.registrySecret', 1),
      ...credentials('s3', 'hub.publish.s3Secret', 3),
      ...credentials('rounds', 'hub.roundExport.s3Secret', 4),
      '/spec/persistentVolumeClaimRetentionPolicy': onlyIf(isPersistence('PersistentVolumeClaim'), {
        whenDeleted: action('ternary "Retain" "Delete" .Values.hub.persistence.keep'),
        whenScaled: 'Retain',
      }),
      '/spec/volumeClaimTemplates': onlyIf(isPersistence('PersistentVolumeClaim'), [claim]),
    })
    this.append(statefulSet, hubTwins)
  }

  private addService(): void {
    const service = new k8s.KubeService(this, 'service', {
      metadata: metadata('hub'),
      spec: {
        selector: selectorLabels('hub'),
        ports: [{ name: 'hub', port: HUB_PORT, targetPort: k8s.IntOrString.fromString('hub') }],
      },
    })
    this.fill(service, {
      '/metadata/annotations': block('hub.service.annotations'),
      '/spec/type': plain('hub.service.type'),
      '/spec/ports/0/nodePort': onlyIf(
        'eq .Values.hub.service.type "NodePort"',
        plain('hub.service.nodePort'),
      ),
    })
  }
}
