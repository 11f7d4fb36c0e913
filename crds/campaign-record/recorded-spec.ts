// Removes from a campaign's spec whatever could name a node or hold a secret, and bounds its size. Pure.
import type { FederatedRoundSpec } from '../federated-round/federated-round.ts'
import { isFields } from '../validation/schema.ts'
import { measureJson } from './limits.ts'

type Fields = Record<string, unknown>
type Path = readonly string[]

const MAX_BYTES = 16 * 1024

/** Any label may identify one node, and any argument may be a credential. */
const PRIVATE_FIELDS: readonly Path[] = [
  ['participants', 'nodeSelector'],
  ['hierarchy', 'zones', 'controller', 'nodeSelector'],
  ['trainer', 'container', 'command'],
]
const CONFIG: Path = ['trainer', 'container', 'config']
const HYPERPARAMETER_VALUE = /^(true|false|[-+]?(\d{1,12}(\.\d{0,17})?|\.\d{1,17})(e[-+]?\d{1,3})?)$/i
const SECRET_KEY = /secret|passw|credential|(^|[^a-z])(pin|token|key)$|(api|access|auth).?(key|token)/i

export interface RecordedSpec {
  spec: Partial<FederatedRoundSpec>
  omittedFields?: string[]
}

/** Apply this to the spec of a live campaign before comparing it with that of a record. */
export function toRecordedSpec(original: FederatedRoundSpec): RecordedSpec {
  const spec = JSON.parse(JSON.stringify(original)) as Fields
  const candidates = [
    ...PRIVATE_FIELDS,
    ...listPrivateTolerations(original),
    ...listPrivateSettings(original),
  ]
  const omitted = candidates.filter((path) => remove(spec, path))
  while (measureJson(spec) > MAX_BYTES) {
    const path = findLargest(spec)
    remove(spec, path)
    omitted.push(path)
  }
  return { spec, ...(omitted.length > 0 && { omittedFields: omitted.map((path) => path.join('.')) }) }
}

/** A taint may identify one node too, but that of a role, as in the default, does not. */
function listPrivateTolerations({ template }: Partial<FederatedRoundSpec>): Path[] {
  const isGeneral = template?.tolerations.every(
    ({ key = '', value }) => key.startsWith('node-role.') && !value,
  )
  return isGeneral ? [] : [['template', 'tolerations']]
}

/** Numbers and booleans stay, because they are the hyperparameters that a comparison is about. */
function listPrivateSettings({ trainer }: FederatedRoundSpec): Path[] {
  const paths = Object.entries(trainer?.container?.config ?? {})
    .filter(([key, value]) => !HYPERPARAMETER_VALUE.test(value) || SECRET_KEY.test(key))
    .map(([key]) => [...CONFIG, key])
  return measureJson(paths) > MAX_BYTES / 2 ? [CONFIG] : paths
}

/** Returns whether the field existed. */
function remove(fields: Fields, [name = '', ...rest]: Path): boolean {
  if (!Object.hasOwn(fields, name)) return false
  const child = fields[name]
  if (rest.length === 0) return Reflect.deleteProperty(fields, name)
  return isFields(child) && remove(child, rest)
}

/** Descends while one field makes up most of its parent, so that its small siblings stay. */
function findLargest(fields: Fields): Path {
  const [name = '', child] =
    Object.entries(fields).sort(([, a], [, b]) => measureJson(b) - measureJson(a))[0] ?? []
  if (!isFields(child)) return [name]
  const isDominated = Object.values(child).some((each) => 2 * measureJson(each) > measureJson(child))
  return isDominated ? [name, ...findLargest(child)] : [name]
}
