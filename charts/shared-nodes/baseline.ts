// The level `baseline` of the Pod Security Standards 1.34 in CEL, after k8s.io/pod-security-admission/policy.
// Pod Security itself cannot exempt single pods of a namespace. The test compares both on a real API server.
import { cel, type Check, literal, type Variables } from './policy.ts'

export interface Control {
  readonly field: string
  /** A CEL list of the field's values in the pod. */
  readonly values: string
  /** A CEL condition on one value, `v`. */
  readonly isAllowed: string
  readonly remedy: string
}

/** dyn() lets one list hold the different types of containers and security contexts. */
export const POD_PARTS: Variables = {
  containers:
    'dyn(object.spec.containers) + dyn(object.spec.?initContainers.orValue([])) + dyn(object.spec.?ephemeralContainers.orValue([]))',
  contexts:
    '([dyn(object.spec)] + variables.containers).filter(p, has(p.securityContext)).map(p, p.securityContext)',
  annotations: 'object.metadata.?annotations.orValue({})',
  hostVolumes: 'object.spec.?volumes.orValue([]).filter(v, has(v.hostPath))',
}

const CAPABILITIES = [
  ...['AUDIT_WRITE', 'CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE'],
  ...['SETFCAP', 'SETGID', 'SETPCAP', 'SETUID', 'SYS_CHROOT'],
]
const SYSCTLS = [
  'kernel.shm_rmid_forced',
  ...[
    ...['ip_local_port_range', 'ip_local_reserved_ports', 'ip_unprivileged_port_start', 'ping_group_range'],
    ...['tcp_syncookies', 'tcp_fin_timeout', 'tcp_rmem', 'tcp_wmem'],
    ...['tcp_keepalive_time', 'tcp_keepalive_intvl', 'tcp_keepalive_probes'],
  ].map((name) => `net.ipv4.${name}`),
]
const SELINUX_TYPES = ['container_t', 'container_init_t', 'container_kvm_t', 'container_engine_t']
const PROFILE_TYPES = ['RuntimeDefault', 'Localhost']
const HANDLERS = [
  'livenessProbe',
  'readinessProbe',
  'startupProbe',
  'lifecycle.postStart',
  'lifecycle.preStop',
]
const APP_ARMOR = 'container.apparmor.security.beta.kubernetes.io/'

const select = (path: string): string => `p.?${path.replaceAll('.', '.?')}`

/** The values at a path, in those elements of a list that have one. */
const listValues = (list: string, path: string): string =>
  `${list}.filter(p, ${select(path)}.hasValue()).map(p, p.${path})`

type Allowed = Pick<Control, 'isAllowed' | 'remedy'>

const only = (value: string): Allowed => ({ isAllowed: `v == ${value}`, remedy: 'remove it' })

const oneOf = (values: readonly string[]): Allowed => ({
  isAllowed: `v in ${JSON.stringify(values)}`,
  remedy: `remove it, or use one of ${values.filter((value) => value !== '').join(', ')}`,
})

const ofPod = (field: string): Control => ({
  field: `spec.${field}`,
  values: `[object.spec.?${field}.orValue(false)]`,
  ...only('false'),
})

const ofContexts = (path: string, allowed: Allowed): Control => ({
  field: `securityContext.${path}`,
  values: listValues('variables.contexts', path),
  ...allowed,
})

/** CEL cannot flatten lists, so this takes each list's first forbidden value. */
function ofLists(field: string, lists: string, allowed: Allowed): Control {
  const values = `${lists}.map(l, l.filter(v, !(${allowed.isAllowed}))).filter(l, size(l) > 0).map(l, l[0])`
  return { field, values, ...allowed }
}

/** What Tributary's own pods need beyond `baseline`. */
export const HOST_ACCESS: readonly Control[] = [
  {
    field: 'spec.volumes[].hostPath.path',
    values: 'variables.hostVolumes.map(v, v.hostPath.path)',
    isAllowed: 'false',
    remedy: 'use another type of volume',
  },
  ofPod('hostNetwork'),
  ofLists(
    'ports[].hostPort',
    `${listValues('variables.containers', 'ports')}.map(l, l.map(p, p.?hostPort.orValue(0)))`,
    only('0'),
  ),
]

export const OTHER_CONTROLS: readonly Control[] = [
  ofPod('hostPID'),
  ofPod('hostIPC'),
  ofContexts('privileged', only('false')),
  ofContexts('windowsOptions.hostProcess', only('false')),
  ofContexts('procMount', only("'Default'")),
  ofContexts('seccompProfile.type', oneOf(PROFILE_TYPES)),
  ofContexts('appArmorProfile.type', oneOf(PROFILE_TYPES)),
  ofContexts('seLinuxOptions.type', oneOf(['', ...SELINUX_TYPES])),
  ofContexts('seLinuxOptions.user', only("''")),
  ofContexts('seLinuxOptions.role', only("''")),
  ofLists(
    'securityContext.capabilities.add[]',
    listValues('variables.contexts', 'capabilities.add'),
    oneOf(CAPABILITIES),
  ),
  {
    field: 'securityContext.sysctls[].name',
    values: 'object.spec.?securityContext.?sysctls.orValue([]).map(s, s.name)',
    ...oneOf(SYSCTLS),
  },
  {
    field: `the annotation ${APP_ARMOR}*`,
    values: `variables.annotations.filter(k, k.startsWith('${APP_ARMOR}')).map(k, variables.annotations[k])`,
    isAllowed: "v in ['', 'runtime/default'] || v.startsWith('localhost/')",
    remedy: 'remove it, or use runtime/default',
  },
  ...['httpGet.host', 'tcpSocket.host'].map((path) => ({
    field: `${path} of a probe or lifecycle handler`,
    values: `(${HANDLERS.map((handler) => listValues('variables.containers', `${handler}.${path}`)).join(' + ')})`,
    ...only("''"),
  })),
]

/** @param rule the end of the message, which says why the value is forbidden */
export function toCheck({ field, values, isAllowed, remedy }: Control, rule: string): Check {
  const value = `string(dyn(${values}.filter(v, !(${isAllowed}))[0]))`
  return {
    expression: `${values}.all(v, ${isAllowed})`,
    messageExpression: cel`${literal(`${field} is `)}${value}${literal(`: ${remedy}. ${rule}`)}`,
  }
}
