// Which host directories a labeled namespace may use: those that its annotation lists, and what is below them.
// Paths are compared as text, so a symbolic link on the node can still lead elsewhere (see the threat model).
import { GROUP, SHARED_NODES_LABEL } from '#crds/common/names.ts'
import type { ValuePath } from '../values.ts'
import { cel, type Check, fromHelm, IS_LABELED, literal, type Policy, type Variables } from './policy.ts'

/** On a Namespace: directories, separated by commas. */
export const HOST_PATHS_ANNOTATION = `${GROUP}/host-paths`

const OWN_DIRS: ValuePath[] = [
  'agent.storePath',
  'training.storePath',
  'collector.storePath',
  'hub.persistence.hostPath',
]
/** The kubelet mounts the hub's volume and keys below the first. K3s stores claimed volumes in the second. */
const VOLUME_DIRS = ['/var/lib/kubelet', '/var/lib/rancher/k3s/storage']
const RESERVED = [...OWN_DIRS.map((path) => `.Values.${path}`), ...VOLUME_DIRS.map((dir) => `"${dir}"`)]

/** No segment is empty or starts with a dot, so a directory has only one spelling. */
const PLAIN_DIR = '^(/[^./][^/]*)+/$'

export const isWithin = (path: string, dir: string): string => `(${path} + '/').startsWith(${dir} + '/')`

/** Each entry ends with a slash. `allowed` is filtered at every use, because an upgrade can move Tributary's directories. */
const listDirs = (namespace: string): Variables => ({
  reserved: fromHelm(`list ${RESERVED.join(' ')}`),
  listed: `(has(${namespace}.metadata.annotations) && '${HOST_PATHS_ANNOTATION}' in ${namespace}.metadata.annotations ? ${namespace}.metadata.annotations['${HOST_PATHS_ANNOTATION}'] : '').split(',').map(d, d.trim()).filter(d, d != '').map(d, d.endsWith('/') ? d : d + '/')`,
  allowed: `variables.listed.filter(d, d.matches('${PLAIN_DIR}') && !variables.reserved.exists(r, d.startsWith(r + '/') || (r + '/').startsWith(d)))`,
})

export const ALLOWED_DIRS = listDirs('namespaceObject')

export const isAllowedDir = (path: string): string =>
  `variables.allowed.exists(d, (${path} + '/').startsWith(d))`

/** @param subject a CEL string that names the field and the directory */
export const explainForbiddenDir = (subject: string): string =>
  cel`${subject}, but this namespace may use only [${"variables.allowed.join(', ')"}]: change the DeviceProfile, or ask an administrator to list the directory in the namespace's annotation ${literal(HOST_PATHS_ANNOTATION)}`

/** As in splitDatasetPath, pods mount a file's whole directory. The CRD keeps all other paths of a data set below it. */
const MOUNTED_DIR = "(has(s.files) ? s.hostPath : s.hostPath.substring(0, s.hostPath.lastIndexOf('/')))"

export const PROFILES: Policy = {
  name: 'profiles',
  rules: [{ group: GROUP, resources: ['deviceprofiles'], operations: ['CREATE', 'UPDATE'] }],
  // A profile that is older than the label must remain deletable. The policy for pods keeps its data unread.
  when: 'oldObject == null || object.spec != oldObject.spec',
  variables: {
    ...ALLOWED_DIRS,
    forbidden: `object.spec.?datasets.orValue([]).filter(s, has(s.hostPath) && !${isAllowedDir(MOUNTED_DIR)})`,
  },
  checks: [
    {
      expression: 'size(variables.forbidden) == 0',
      messageExpression: explainForbiddenDir(
        `variables.forbidden.map(s, ${cel`spec.datasets[${'s.name'}].hostPath needs the directory ${MOUNTED_DIR}`})[0]`,
      ),
    },
  ],
}

const readSetting = (object: string): string =>
  `[${object}.metadata.?labels[?'${SHARED_NODES_LABEL}'].orValue(''), ${object}.metadata.?annotations[?'${HOST_PATHS_ANNOTATION}'].orValue('')]`

const mayChangeAll = (verb: string): string =>
  `authorizer.group('').resource('namespaces').check('${verb}').allowed()`

const IS_STILL_LABELED = `${readSetting('object')}[0] == 'true'`

const NAMESPACE_CHECKS: Check[] = [
  // A RoleBinding to cluster-admin lets a team edit its own Namespace.
  {
    expression: `oldObject == null || ${mayChangeAll('patch')} || ${mayChangeAll('update')}`,
    messageExpression: literal(
      `the label ${SHARED_NODES_LABEL} and the annotation ${HOST_PATHS_ANNOTATION} need the right to change all namespaces: ask an administrator`,
    ),
  },
  {
    expression: `!(${IS_STILL_LABELED}) || variables.listed == variables.allowed`,
    messageExpression: cel`the annotation ${literal(HOST_PATHS_ANNOTATION)} lists ${'variables.listed.filter(d, !(d in variables.allowed))[0]'}: list absolute directories without hidden or parent segments, separated by commas, that are neither in nor above ${"variables.reserved.join(', ')"}`,
  },
]

export const NAMESPACES: Policy = {
  name: 'namespaces',
  rules: [{ group: '', resources: ['namespaces', 'namespaces/*'], operations: ['CREATE', 'UPDATE'] }],
  // Unlike a namespaceSelector, this also matches the request that removes the label.
  selectors: { objectSelector: IS_LABELED },
  when: `oldObject == null || ${readSetting('object')} != ${readSetting('oldObject')}`,
  variables: listDirs('object'),
  checks: NAMESPACE_CHECKS,
}
