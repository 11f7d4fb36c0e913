// The Service and permissions of the aggregated API. The operator creates the APIService, once it can serve it.
import { k8s } from 'cdk8s-plus-27'
import type { Construct } from 'constructs'
import { API_SERVICE_NAME } from '#federation/wire/subresources.ts'
import { API_NAME, AUTHENTICATION_CONFIG_MAP } from '#operator/api/names.ts'
import { clusterMetadata, metadata, resourceName, selectorLabels, variable } from './common.ts'
import { action, onlyIf } from './helm.ts'
import { TemplateChart } from './template-chart.ts'

export const IS_API_ENABLED = '.Values.api.enabled'

/** Managed control planes may reach this port on nodes and pods by default, because the kubelet uses it. */
export const API_PORT = 10250

const RBAC = 'rbac.authorization.k8s.io'
const NAMESPACE = action('.Release.Namespace | quote')
const CONTAINER = '/spec/template/spec/containers/0'

/** Additions to the operator's Deployment. */
export const apiVariable = onlyIf(IS_API_ENABLED, variable('TRIBUTARY_API_PORT', String(API_PORT)))
export const operatorApiPort = {
  [`${CONTAINER}/ports`]: [onlyIf(IS_API_ENABLED, { name: 'api', containerPort: API_PORT })],
}

const rules: k8s.PolicyRule[] = [
  { apiGroups: ['authorization.k8s.io'], resources: ['subjectaccessreviews'], verbs: ['create'] },
  {
    apiGroups: [''],
    resources: ['configmaps'],
    resourceNames: [AUTHENTICATION_CONFIG_MAP.name],
    verbs: ['get'],
  },
  // Server-side apply lets RBAC limit `create` to one name.
  {
    apiGroups: ['apiregistration.k8s.io'],
    resources: ['apiservices'],
    resourceNames: [API_SERVICE_NAME],
    verbs: ['get', 'create', 'patch', 'delete'],
  },
  // This role owns the APIService.
  { apiGroups: [RBAC], resources: ['clusterroles'], resourceNames: [API_NAME], verbs: ['get'] },
  // The operator withdraws the APIService when its namespace is deleted.
  { apiGroups: [''], resources: ['namespaces'], resourceNames: [NAMESPACE], verbs: ['get'] },
]

export class ApiChart extends TemplateChart {
  constructor(scope: Construct, id: string) {
    super(scope, id)
    const named = { ...clusterMetadata('operator'), name: API_NAME }
    new k8s.KubeClusterRole(this, 'role', { metadata: named, rules })
    new k8s.KubeClusterRoleBinding(this, 'binding', {
      metadata: named,
      roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: API_NAME },
      subjects: [{ kind: 'ServiceAccount', name: resourceName('operator'), namespace: NAMESPACE }],
    })
    new k8s.KubeService(this, 'service', {
      metadata: { ...metadata('operator'), name: API_NAME },
      spec: {
        selector: selectorLabels('operator'),
        ports: [{ name: 'https', port: API_PORT, targetPort: k8s.IntOrString.fromString('api') }],
      },
    })
  }
}
