// Builds a ValidatingAdmissionPolicy with its binding, and defines whom the policies trust.
// The expressions use only what CEL offers in Kubernetes 1.30.
import { SHARED_NODES_LABEL } from '#crds/common/names.ts'
import { labels, resourceName } from '../common.ts'
import { action } from '../helm.ts'

/** CEL expressions by name. Each can use the earlier ones, and is evaluated only when it is needed. */
export type Variables = Record<string, string>

export interface Check {
  readonly expression: string
  readonly messageExpression: string
}

export interface Policy {
  readonly name: string
  readonly rules: readonly { group: string; resources: string[]; operations: string[] }[]
  /** Replaces the selector of the labeled namespaces. */
  readonly selectors?: object
  /** Requests for which this expression is false are admitted. It cannot use variables. */
  readonly when: string
  readonly variables: Variables
  readonly checks: readonly Check[]
}

/** A CEL literal with the result of a Helm expression. It must be a variable's whole expression. */
export const fromHelm = (expression: string): string => action(`${expression} | toJson | quote`)

/** A CEL string. Each ${expression} is inserted when the policy is evaluated. */
export const cel = (parts: TemplateStringsArray, ...expressions: string[]): string =>
  parts
    .flatMap((part, index) => [JSON.stringify(part), ...expressions.slice(index, index + 1)])
    .filter((part) => part !== '""')
    .join(' + ')

/** A CEL string with a fixed text. */
export const literal = (text: string): string => JSON.stringify(text)

export const CONTAINERS_CHANGED = ['containers', 'initContainers', 'ephemeralContainers']
  .map((list) => `object.spec.?${list}.orValue([]) != oldObject.spec.?${list}.orValue([])`)
  .join(' || ')

const mayInSystem = (verb: string): string => `variables.inSystem.check('${verb}').allowed()`

/**
 * Tributary's own namespace is privileged and has the keys, so a user who may make the same request there gains nothing
 * from making it in a team's namespace. Controllers may too, but they act for others: a ReplicaSet's pod or a GitOps
 * tool's patch can come from any team. They are therefore never administrators.
 */
export const CALLER: Variables = {
  system: fromHelm('.Release.Namespace'),
  user: 'request.userInfo.username',
  isOperator: `variables.user == 'system:serviceaccount:' + variables.system + ':${resourceName('operator')}'`,
  inSystem:
    "authorizer.group(request.resource.group).resource(request.resource.resource).subresource(has(request.subResource) ? request.subResource : '').namespace(variables.system)",
  mayInSystem: `request.operation == 'UPDATE' ? ${mayInSystem('patch')} || ${mayInSystem('update')} : ${mayInSystem('create')}`,
  isAdministrator:
    "!variables.user.startsWith('system:serviceaccount:') && variables.user != 'system:kube-controller-manager' && variables.mayInSystem",
}

export const IS_LABELED = { matchLabels: { [SHARED_NODES_LABEL]: 'true' } }

/** A label on Tributary's own namespace must not stop the agents. */
const TEAM_NAMESPACES = {
  ...IS_LABELED,
  matchExpressions: [
    { key: 'kubernetes.io/metadata.name', operator: 'NotIn', values: [action('.Release.Namespace | quote')] },
  ],
}

export function buildPolicy({ name, rules, selectors, when, variables, checks }: Policy): object[] {
  const apiVersion = 'admissionregistration.k8s.io/v1'
  const metadata = { name: `tributary-shared-nodes-${name}`, labels: labels('operator') }
  const spec = {
    failurePolicy: 'Fail',
    matchConstraints: {
      ...(selectors ?? { namespaceSelector: TEAM_NAMESPACES }),
      resourceRules: rules.map(({ group, ...rule }) => ({ apiGroups: [group], apiVersions: ['*'], ...rule })),
    },
    matchConditions: [{ name: 'applies', expression: when }],
    variables: Object.entries(variables).map(([variable, expression]) => ({ name: variable, expression })),
    validations: checks.map((check) => ({ ...check, reason: 'Forbidden' })),
  }
  const binding = { policyName: metadata.name, validationActions: ['Deny'] }
  return [
    { apiVersion, kind: 'ValidatingAdmissionPolicy', metadata, spec },
    { apiVersion, kind: 'ValidatingAdmissionPolicyBinding', metadata, spec: binding },
  ]
}
