// Only Tributary's own pods get host access, and a team can neither change nor enter them.
// A pod is Tributary's because of who creates it. A label counts only if a team cannot make that creator set it.
import { LABELS, PROBE_LABEL } from '#crds/common/names.ts'
import { TOKEN_AUDIENCE } from '#federation/wire/protocol.ts'
import { DATA_VOLUME, LABELS_VOLUME } from '#operator/federated-round/training-pod/profile-config.ts'
import { type Control, HOST_ACCESS, OTHER_CONTROLS, POD_PARTS, toCheck } from './baseline.ts'
import { ALLOWED_DIRS, explainForbiddenDir, isAllowedDir, isWithin } from './host-paths.ts'
import { CALLER, cel, CONTAINERS_CHANGED, fromHelm, literal, type Policy } from './policy.ts'

const DAEMON_SET_CONTROLLER = 'system:serviceaccount:kube-system:daemon-set-controller'

/**
 * A request for exec has only the pod's name, so every pod with host access must have one of these names: that of a
 * training pod, probe or edge controller, that of a collector, or a collector's name that was cut to 63 characters.
 */
const OWN_NAME = '-[0-9a-f]{12}(-[0-9]+)?$|-collector-[a-z0-9]{5}$|^.{63}$'

const hasLabel = (object: string, label: string): string =>
  `${object}.?metadata.?labels[?'${label}'].hasValue()`

const HAD_HOST_ACCESS =
  'oldObject.spec.?hostNetwork.orValue(false) || oldObject.spec.?volumes.orValue([]).exists(v, has(v.hostPath))'

const PATH = 'v.hostPath.path'
const IS_OWN_READINGS = `${PATH}.startsWith(variables.readings + '/' + request.namespace + '_')`
const IS_OWN_STATE = `!(v.name in ['${DATA_VOLUME}', '${LABELS_VOLUME}']) && (${isWithin(PATH, 'variables.campaigns')} || ${isWithin(PATH, "variables.models + '/personal/' + request.namespace")})`

/** With such a token, a team could pose as its edge controller, to which the agents send their own tokens. */
const HUB_TOKEN: Control = {
  field: 'the audience of a projected token',
  values: `object.spec.?volumes.orValue([]).filter(v, v.?projected.?sources.orValue([]).exists(s, s.?serviceAccountToken.?audience.orValue('') == '${TOKEN_AUDIENCE}')).map(v, '${TOKEN_AUDIENCE}')`,
  isAllowed: 'false',
  remedy: 'use another audience',
}

export const PODS: Policy = {
  name: 'pods',
  rules: [{ group: '', resources: ['pods', 'pods/ephemeralcontainers'], operations: ['CREATE', 'UPDATE'] }],
  // As with Pod Security, a pod that is older than the label can still lose its finalizers.
  when: `oldObject == null || ${CONTAINERS_CHANGED}`,
  variables: {
    ...CALLER,
    ...POD_PARTS,
    ...ALLOWED_DIRS,
    readings: fromHelm('.Values.collector.storePath'),
    campaigns: fromHelm('.Values.training.storePath'),
    models: fromHelm('.Values.agent.storePath'),
    isCollector: `variables.user == '${DAEMON_SET_CONTROLLER}' && ${hasLabel('object', LABELS.deviceProfile)}`,
    isProbe: `${hasLabel('object', PROBE_LABEL)} && variables.isAdministrator`,
    // POD_CHANGES decides who may change such a pod.
    isOwn: `oldObject != null ? (${HAD_HOST_ACCESS}) : object.metadata.name.matches('${OWN_NAME}') && (variables.isOperator || variables.isCollector || variables.isProbe)`,
    forbidden: `variables.hostVolumes.filter(v, !(${IS_OWN_READINGS} || !variables.isCollector && (${IS_OWN_STATE} || ${isAllowedDir(PATH)})))`,
  },
  checks: [
    ...[...HOST_ACCESS, HUB_TOKEN]
      .map((control) =>
        toCheck(
          control,
          "In this namespace, only Tributary's pods and an administrator's preflight have access to the host and the hub",
        ),
      )
      .map((check) => ({ ...check, expression: `variables.isOwn || ${check.expression}` })),
    ...OTHER_CONTROLS.map((control) =>
      toCheck(control, 'Pods in this namespace must meet the Pod Security level baseline'),
    ),
    // The policy for profiles misses those that are older than the label, or than a change of the annotation.
    {
      expression: 'oldObject != null || size(variables.forbidden) == 0',
      messageExpression: explainForbiddenDir(
        cel`volume ${'variables.forbidden[0].name'} has the hostPath ${'variables.forbidden[0].hostPath.path'}`,
      ),
    },
  ],
}

/** Kubelets, the scheduler, the garbage collector and network plugins change a pod's status and metadata. */
const mayChange = (changesCode: string): string =>
  `variables.isOperator || (${changesCode} ? variables.isAdministrator : variables.mayInSystem)`

export const POD_CHANGES: Policy = {
  name: 'pod-changes',
  rules: [{ group: '', resources: ['pods', 'pods/*'], operations: ['UPDATE'] }],
  when: HAD_HOST_ACCESS,
  variables: CALLER,
  checks: [
    {
      expression: mayChange(CONTAINERS_CHANGED),
      messageExpression: cel`pod ${'request.name'} has host access, so only an administrator may change or debug it: change its FederatedRound or DeviceProfile, or delete the pod`,
    },
  ],
}

export const POD_ACCESS: Policy = {
  name: 'pod-access',
  rules: [
    { group: '', resources: ['pods/*'], operations: ['CONNECT'] },
    // A binding copies its annotations to the pod, and one of those has the hub's CAs.
    { group: '', resources: ['pods/binding', 'bindings'], operations: ['CREATE'] },
  ],
  // The proxy also accepts SCHEME:NAME:PORT.
  when: `request.name.split(':').exists(name, name.matches('${OWN_NAME}'))`,
  variables: CALLER,
  checks: [
    {
      expression: "request.operation == 'CONNECT' ? variables.isAdministrator : variables.mayInSystem",
      messageExpression: cel`${'request.name'} is named like Tributary's pods, which have host access, so only an administrator may enter, reach or bind it: use kubectl logs. If the pod is yours, give it a name of less than 63 characters with another ending`,
    },
  ],
}

/** The role admin can request a token that is bound to any pod. See HUB_TOKEN. */
export const TOKENS: Policy = {
  name: 'tokens',
  rules: [{ group: '', resources: ['serviceaccounts/token'], operations: ['CREATE'] }],
  when: `'${TOKEN_AUDIENCE}' in object.spec.?audiences.orValue([])`,
  variables: CALLER,
  checks: [
    {
      expression: "'system:nodes' in request.userInfo.groups || variables.mayInSystem",
      messageExpression: literal(
        `spec.audiences has ${TOKEN_AUDIENCE}, which is reserved for Tributary's pods: use another audience`,
      ),
    },
  ],
}

const isCollectors = (object: string): string => hasLabel(`${object}.spec.template`, LABELS.deviceProfile)

/** The label is also the DaemonSet's immutable selector, so the operator never applies its fields to a team's DaemonSet. */
export const COLLECTORS: Policy = {
  name: 'collectors',
  rules: [
    { group: 'apps', resources: ['daemonsets', 'daemonsets/status'], operations: ['CREATE', 'UPDATE'] },
  ],
  when: `${isCollectors('object')} || oldObject != null && ${isCollectors('oldObject')}`,
  variables: CALLER,
  checks: [
    {
      expression: mayChange('oldObject == null || object.spec != oldObject.spec'),
      messageExpression: cel`DaemonSet ${'object.metadata.name'} has the pod label ${literal(LABELS.deviceProfile)}, which gives collectors host access, so only the operator may write it: change the DeviceProfile, or omit the label from a DaemonSet of your own`,
    },
  ],
}
