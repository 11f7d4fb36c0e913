// One least-privilege service account per component. Training pods have no role; only the hub accepts their token.
import { k8s } from 'cdk8s-plus-27'
import type { Construct } from 'constructs'
import { BACKUP_LEASE, GROUP } from '#crds/common/names.ts'
import { KINDS } from '#crds/kinds.ts'
import { API_GROUP, SUBRESOURCES } from '#federation/wire/subresources.ts'
import { TWINS_CA_CONFIG_MAP, TWINS_TLS_SECRET } from '#federation/wire/twins-api.ts'
import { API_TLS_SECRET } from '#operator/api/names.ts'
import { SOURCE_SECRETS } from '#hub/models/source-secrets.ts'
import { AGENT_ACCESS_SECRET } from '#operator/device-profile/agent-access.ts'
import { IS_PROTECTED } from './agent-protection.ts'
import {
  clusterMetadata,
  labels,
  CREATED_BY_OPERATOR,
  metadata,
  resourceName,
  type Component,
} from './common.ts'
import { action, block, onlyIf, text } from './helm.ts'
import { TemplateChart } from './template-chart.ts'
import { accessReviewRule } from './twins.ts'

const RBAC = 'rbac.authorization.k8s.io'
const plurals = KINDS.map(({ plural }) => plural)
const SITES = 'sites'
const PROFILES = 'deviceprofiles'
const CAMPAIGNS = 'federatedrounds'
const MODELS = 'edgemodels'
const RECORDS = 'campaignrecords'
const BUDGETS = 'privacybudgets'
const withFinalizers = [CAMPAIGNS, MODELS]
const withStatus = KINDS.filter(({ status }) => status).map(({ plural }) => plural)

type Rule = k8s.PolicyRule

const operatorClusterRules: Rule[] = [
  { apiGroups: [''], resources: ['nodes'], verbs: ['list', 'watch'] },
  // The operator creates no pods in a terminating namespace, and force-deletes those that would block its deletion.
  { apiGroups: [''], resources: ['namespaces'], verbs: ['get', 'list', 'watch'] },
  // The operator creates training pods and edge controllers in each campaign's namespace.
  // With secure aggregation it then adds a label that depends on the pod's UID.
  { apiGroups: [''], resources: ['pods'], verbs: ['list', 'watch', 'create', 'patch', 'delete'] },
  // The operator runs collectors in each namespace where a DeviceProfile has sensors.
  { apiGroups: ['apps'], resources: ['daemonsets'], verbs: ['list', 'watch', 'create', 'patch', 'delete'] },
  // The verbs get and patch are only for managing finalizers. DeviceProfiles have no finalizer.
  { apiGroups: [GROUP], resources: withFinalizers, verbs: ['get', 'list', 'watch', 'patch'] },
  // The operator creates copies of campaigns for an EdgeModel's spec.retraining.
  { apiGroups: [GROUP], resources: [CAMPAIGNS], verbs: ['create', 'delete'] },
  // The aggregated API gets a profile to resolve its UID.
  { apiGroups: [GROUP], resources: [PROFILES], verbs: ['get', 'list', 'watch'] },
  { apiGroups: [GROUP], resources: withStatus.map((plural) => `${plural}/status`), verbs: ['patch'] },
  { apiGroups: [GROUP], resources: [RECORDS], verbs: ['get', 'list', 'watch', 'create', 'update', 'delete'] },
  { apiGroups: [GROUP], resources: [SITES], verbs: ['list', 'watch'] },
  // The operator patches only the account.
  { apiGroups: [GROUP], resources: [BUDGETS], verbs: ['list', 'watch', 'patch'] },
  // The verbs get and patch are needed to increment the count of a repeated Event.
  { apiGroups: ['events.k8s.io'], resources: ['events'], verbs: ['create', 'get', 'patch'] },
]

/** The operator copies this Secret for collectors. Server-side apply lets RBAC limit `create` to its name. */
const agentAccessRule: Rule = {
  apiGroups: [''],
  resources: ['secrets'],
  resourceNames: [AGENT_ACCESS_SECRET],
  verbs: ['create', 'patch', 'delete'],
}

const { hubTls, signingKey, certificateKey, trust, trustReport, deletedCampaigns, lease } =
  CREATED_BY_OPERATOR

const operatorRules: Rule[] = [
  // RBAC cannot restrict an ordinary create request to one resource name.
  { apiGroups: [''], resources: ['secrets', 'configmaps'], verbs: ['create'] },
  {
    apiGroups: [''],
    resources: ['secrets'],
    resourceNames: [hubTls, signingKey, certificateKey, API_TLS_SECRET, TWINS_TLS_SECRET],
    // The operator patches only the owner references, and a certificate that the user's issuer has renewed.
    verbs: ['get', 'patch'],
  },
  // This account owns the keys if hub.persistence.keep is false.
  { apiGroups: [''], resources: ['serviceaccounts'], resourceNames: [resourceName('hub')], verbs: ['get'] },
  {
    apiGroups: [''],
    resources: ['configmaps'],
    resourceNames: [trust, trustReport, deletedCampaigns, TWINS_CA_CONFIG_MAP],
    verbs: ['get', 'patch'],
  },
  { apiGroups: ['coordination.k8s.io'], resources: ['leases'], verbs: ['create'] },
  {
    apiGroups: ['coordination.k8s.io'],
    resources: ['leases'],
    resourceNames: [lease],
    verbs: ['get', 'update'],
  },
  {
    apiGroups: ['coordination.k8s.io'],
    resources: ['leases'],
    resourceNames: [BACKUP_LEASE],
    verbs: ['get'],
  },
  {
    apiGroups: ['apps'],
    resources: ['deployments'],
    resourceNames: [resourceName('operator')],
    verbs: ['get'],
  },
]

const issuerRule: Rule = {
  apiGroups: [''],
  resources: ['secrets'],
  resourceNames: [text('hub.tlsSecret')],
  verbs: ['get'],
}

const hubClusterRules: Rule[] = [
  { apiGroups: ['authentication.k8s.io'], resources: ['tokenreviews'], verbs: ['create'] },
  // The hub reads an initial model from configmap://NAME/KEY. The EdgeModel can be in any namespace.
  { apiGroups: [''], resources: ['configmaps'], verbs: ['get'] },
  // A collector asks the hub whether its DeviceProfile still exists, because its node may have missed the deletion.
  { apiGroups: [GROUP], resources: [PROFILES], verbs: ['list'] },
  // Public keys of service account tokens. The hub forwards them to edge controllers, which verify tokens locally.
  { nonResourceUrLs: ['/.well-known/openid-configuration', '/openid/v1/jwks'], verbs: ['get'] },
]

const sourceSecretsRule: Rule = {
  apiGroups: [''],
  resources: ['secrets'],
  resourceNames: Object.values(SOURCE_SECRETS),
  verbs: ['get'],
}

const READ = ['get', 'list', 'watch']
const WRITE = ['create', 'update', 'patch', 'delete', 'deletecollection']

/** User-facing roles. None may write status, because the operator and the hub act on status fields. */
const userRoles = [
  { name: 'view', aggregateTo: ['view', 'edit', 'admin'], resources: plurals, verbs: READ },
  {
    name: 'edit',
    aggregateTo: ['edit', 'admin'],
    // Records are included so that the owner of a namespace can delete and restore them.
    resources: [CAMPAIGNS, MODELS, RECORDS],
    verbs: [...READ, ...WRITE],
  },
  // Not aggregated into edit or admin: a DeviceProfile can read any node directory and any Secret in its namespace.
  { name: 'deviceprofile-edit', aggregateTo: [], resources: [PROFILES], verbs: [...READ, ...WRITE] },
  // Not aggregated either: like a ResourceQuota, a budget limits those who work in the namespace.
  { name: 'privacybudget-edit', aggregateTo: [], resources: [BUDGETS], verbs: [...READ, ...WRITE] },
]

/**
 * A budget binds only users who cannot reach the data in another way. This role trains models, but creates no pods
 * or DeviceProfiles and reads no logs or Secrets. Nor does it write or push EdgeModels: their columns, categories and
 * graphs decide on which data a node fails, and failures have no noise.
 */
const authorRules: Rule[] = [
  { apiGroups: [GROUP], resources: plurals, verbs: READ },
  { apiGroups: [GROUP], resources: [CAMPAIGNS], verbs: WRITE },
  { apiGroups: ['', 'events.k8s.io'], resources: ['events'], verbs: READ },
  ...listSubresourceRules('edit').filter(({ verbs }) => verbs.every((verb) => READ.includes(verb))),
]

/** `tributary-edit` also gets the rules of `tributary-view`, because it may be bound on its own. */
function listSubresourceRules(userRole: string): Rule[] {
  return Object.entries(SUBRESOURCES)
    .filter(([, { role }]) => role === userRole || userRole === 'edit')
    .map(([name, { resources, verb }]) => ({
      apiGroups: [API_GROUP],
      resources: resources.map((resource) => `${resource}/${name}`),
      verbs: [verb],
    }))
}

export class RbacChart extends TemplateChart {
  constructor(scope: Construct, id: string) {
    super(scope, id)
    this.addServiceAccount('operator')
    this.addServiceAccount('hub')
    this.addServiceAccount('agent')
    const operator = this.addClusterRole('operator', operatorClusterRules)
    this.append(operator, { '/rules': [onlyIf(IS_PROTECTED, agentAccessRule)] })
    const hub = this.addClusterRole('hub', hubClusterRules)
    this.append(hub, { '/rules': [onlyIf('.Values.hub.sourceSecrets', sourceSecretsRule), accessReviewRule] })
    this.append(this.addRole('operator', operatorRules), {
      '/rules': [onlyIf('.Values.hub.tlsSecret', issuerRule)],
    })
    for (const role of userRoles) this.addUserRole(role)
    new k8s.KubeClusterRole(this, 'author-user-role', {
      metadata: { name: 'tributary-author', labels: labels('operator') },
      rules: authorRules,
    })
  }

  private addUserRole({ name, aggregateTo, resources, verbs }: (typeof userRoles)[number]): void {
    const aggregation = aggregateTo.map((role) => [`${RBAC}/aggregate-to-${role}`, 'true'] as const)
    new k8s.KubeClusterRole(this, `${name}-user-role`, {
      metadata: {
        name: `tributary-${name}`,
        labels: { ...labels('operator'), ...Object.fromEntries(aggregation) },
      },
      rules: [{ apiGroups: [GROUP], resources, verbs }, ...listSubresourceRules(name)],
    })
  }

  private addServiceAccount(component: Component): void {
    const account = new k8s.KubeServiceAccount(this, `${component}-account`, {
      metadata: metadata(component),
      // Pods that call the API server enable the token mount in their own spec.
      automountServiceAccountToken: false,
    })
    this.fill(account, { '/metadata/annotations': block(`${component}.serviceAccount.annotations`) })
  }

  private addClusterRole(component: Component, rules: Rule[]): k8s.KubeClusterRole {
    const role = new k8s.KubeClusterRole(this, `${component}-cluster-role`, {
      metadata: clusterMetadata(component),
      rules,
    })
    new k8s.KubeClusterRoleBinding(this, `${component}-cluster-role-binding`, {
      metadata: clusterMetadata(component),
      roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: resourceName(component) },
      subjects: [this.subject(component)],
    })
    return role
  }

  private addRole(component: Component, rules: Rule[]): k8s.KubeRole {
    const role = new k8s.KubeRole(this, `${component}-role`, { metadata: metadata(component), rules })
    new k8s.KubeRoleBinding(this, `${component}-role-binding`, {
      metadata: metadata(component),
      roleRef: { apiGroup: RBAC, kind: 'Role', name: resourceName(component) },
      subjects: [this.subject(component)],
    })
    return role
  }

  private subject(component: Component): k8s.Subject {
    return {
      kind: 'ServiceAccount',
      name: resourceName(component),
      namespace: action('.Release.Namespace | quote'),
    }
  }
}
