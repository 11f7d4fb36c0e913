// Generates a template with the defaults of all values added after the first release. Templates must apply these
// defaults, because `helm upgrade --reuse-values` reads the values.yaml of the installed chart.
import { stringify } from 'yaml'
import { Values } from './values.ts'

type Tree = Record<string, unknown>

const IMAGE = ['repository', 'tag', 'digest', 'pullPolicy']
const POD = ['resources', 'nodeSelector', 'tolerations', 'affinity', 'podAnnotations', 'serviceAccount']

/**
 * The values of release 0.1.0, by parent path. Never extend this list. If a listed value is missing, the user removed
 * it with `null`, so it must stay unset.
 */
const FIRST_RELEASE: Record<string, readonly string[] | undefined> = {
  '': ['imagePullSecrets', 'logLevel', 'global'],
  '.image': [],
  '.image.operator': IMAGE,
  '.image.edgeAgent': IMAGE,
  '.operator': ['replicas', ...POD],
  '.hub': ['address', ...POD],
  '.hub.service': ['type', 'nodePort', 'annotations'],
  '.hub.persistence': ['type', 'size', 'storageClassName', 'hostPath', 'keep'],
  '.agent': ['enabled', 'hostNetwork', 'port', 'storePath', 'maxUnavailable', ...POD],
  '.training': ['storePath'],
  '.crds': ['install', 'keep'],
}

function addedLater(defaults: Tree, parent: string): Tree {
  const entries = Object.entries(defaults).flatMap(([name, value]): [string, unknown][] => {
    const path = `${parent}.${name}`
    if (FIRST_RELEASE[parent]?.includes(name)) return []
    if (!FIRST_RELEASE[path]) return [[name, value]]
    const added = addedLater(value as Tree, path)
    return Object.keys(added).length > 0 ? [[name, added]] : []
  })
  return Object.fromEntries(entries)
}

/** Read by `tributary.applyDefaults` in text/_helpers.tpl. */
export function laterDefaultsTemplate(): string {
  const defaults = stringify(addedLater(Values.parse({}), ''), { aliasDuplicateObjects: false, lineWidth: 0 })
  return `{{- define "tributary.laterDefaults" -}}\n${defaults}{{- end -}}\n`
}
