// The Service and roles of the twins API. The operator creates its certificate, and the hub serves it.
import { k8s } from 'cdk8s-plus-27'
import type { Construct } from 'constructs'
import {
  TWINS_CA_CONFIG_MAP,
  TWINS_PERMISSION,
  TWINS_PORT,
  TWINS_SERVICE,
  TWINS_TLS_SECRET,
} from '#federation/wire/twins-api.ts'
import { clusterMetadata, metadata, SECRET_MODE, selectorLabels, variable } from './common.ts'
import { action, onlyIf } from './helm.ts'
import { TemplateChart } from './template-chart.ts'

export const ARE_TWINS_ENABLED = '.Values.twins.enabled'

const RBAC = 'rbac.authorization.k8s.io'
const POD = '/spec/template/spec'
const TLS_DIR = '/etc/tributary/twins-tls'

const ifEnabled = (...items: unknown[]): string[] => items.map((item) => onlyIf(ARE_TWINS_ENABLED, item))

export const operatorTwinsVariable = onlyIf(ARE_TWINS_ENABLED, variable('TRIBUTARY_TWINS_API', 'true'))

export const accessReviewRule = onlyIf(ARE_TWINS_ENABLED, {
  apiGroups: ['authorization.k8s.io'],
  resources: ['subjectaccessreviews'],
  verbs: ['create'],
})

/** Additions to the lists in the hub's StatefulSet. */
export const hubTwins = {
  [`${POD}/containers/0/env`]: ifEnabled(
    variable('TRIBUTARY_TWINS_TLS_FOLDER', TLS_DIR),
    variable('TRIBUTARY_TWINS_LIMITS', action('.Values.twins.limits | toJson | quote')),
  ),
  [`${POD}/containers/0/ports`]: ifEnabled({ name: 'twins', containerPort: TWINS_PORT }),
  [`${POD}/containers/0/volumeMounts`]: ifEnabled({ name: 'twins-tls', mountPath: TLS_DIR, readOnly: true }),
  // Optional, so that rounds never wait for this Secret.
  [`${POD}/volumes`]: ifEnabled({
    name: 'twins-tls',
    secret: { secretName: TWINS_TLS_SECRET, defaultMode: SECRET_MODE, optional: true },
  }),
}

export class TwinsChart extends TemplateChart {
  constructor(scope: Construct, id: string) {
    super(scope, id)
    // Not a port of the Service tributary-hub, which is exposed to edge nodes.
    new k8s.KubeService(this, 'service', {
      metadata: { ...metadata('hub'), name: TWINS_SERVICE },
      spec: {
        type: 'ClusterIP',
        selector: selectorLabels('hub'),
        ports: [{ name: 'https', port: TWINS_PORT, targetPort: k8s.IntOrString.fromString('twins') }],
      },
    })
    const { group, resource, subresource, verb } = TWINS_PERMISSION
    // Not aggregated into view: predictions are derived from the nodes' data.
    new k8s.KubeClusterRole(this, 'reader', {
      metadata: { ...clusterMetadata('hub'), name: `${TWINS_SERVICE}-reader` },
      rules: [{ apiGroups: [group], resources: [`${resource}/${subresource}`], verbs: [verb] }],
    })
    const named = { ...metadata('hub'), name: TWINS_CA_CONFIG_MAP }
    new k8s.KubeRole(this, 'ca-role', {
      metadata: named,
      rules: [
        { apiGroups: [''], resources: ['configmaps'], resourceNames: [TWINS_CA_CONFIG_MAP], verbs: ['get'] },
      ],
    })
    new k8s.KubeRoleBinding(this, 'ca-binding', {
      metadata: named,
      roleRef: { apiGroup: RBAC, kind: 'Role', name: TWINS_CA_CONFIG_MAP },
      subjects: [{ apiGroup: RBAC, kind: 'Group', name: 'system:serviceaccounts' }],
    })
  }
}
