// Finds what an older release would not understand in an object. Pure. New fields, values and kinds come from the
// recorded schemas. What a schema does not show, such as a stored format, comes from the table of capabilities.
import { KINDS } from '#crds/kinds.ts'
import { type Addition, isNewField, listAdditions } from '#crds/releases/additions.ts'
import { isFields } from '#crds/validation/schema.ts'
import { CAPABILITIES, type Capability } from '#federation/capabilities/capabilities.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import { isNewer } from '../cluster/releases.ts'

export interface Obstacle {
  readonly kind: string
  readonly namespace?: string | undefined
  readonly name: string
  readonly field: string
  /** The first release that understands it. */
  readonly since: string
  readonly remedy: string
}

const DELETE_CAMPAIGN = 'Delete the campaign, even if it has finished. Its published versions stay.'
const KEEP_BUDGET =
  'Do not delete the budget. Its data set cannot be trained on until the next upgrade. The older CRD drops exchangesRows, so every Rows campaign is then charged as if it had a Tail split. To avoid that, save the account and put it back with a higher revision.'
const KEEP_GROUPS =
  'Do not delete the budget. Its data set cannot be trained on until the next upgrade. The older CRD drops groupBy, so apply the manifest again after that upgrade.'
const KEEP_MANIFEST =
  'Recreate the EdgeModel without this. Or keep its manifest and apply it after the next upgrade; the older release cannot manage the model until then.'

/** Fields that an older CRD drops without harm, so they do not block a rollback. */
const EXPENDABLE = ['account.entries[].knownSpent']

const KIND_REMEDIES: Record<string, string> = {
  PrivacyBudget:
    'The older operator does not obey it. Keep it for its account, and train no campaign on its data set.',
  Site: 'The site keeps serving, but gets no work and no version until the next upgrade.',
}

interface Use {
  readonly capability: Capability
  readonly kind: string
  readonly path: string
  /** Tests each value at the path. */
  readonly matches: (value: unknown, object: KubeObject) => boolean
  readonly detail: string
  readonly remedy: string
}

const USES: readonly Use[] = [
  {
    capability: 'shortNames',
    kind: 'EdgeModel',
    path: 'status.conditions[].reason',
    matches: (reason) => reason === 'NameConflict',
    detail: 'NameConflict',
    remedy:
      'The older release answers the shared short name with status 404. Let the clients of both models use NAMESPACE.NAME.',
  },
  {
    capability: 'trees',
    kind: 'EdgeModel',
    path: 'status.versions[].parentDigest',
    // Only trees are trained without having parameters, and the status omits a count of 0.
    matches: (_, model) => select(model, 'status.parameterCount').length === 0,
    detail: 'a version has trees',
    remedy:
      'The older release serves it, but cannot train it. Remove spec.retraining, and start no campaign on it.',
  },
  {
    capability: 'conversions',
    kind: 'DeviceProfile',
    path: 'spec.datasets[]',
    matches: (dataset) => isFields(dataset) && 'groupBy' in dataset && 'labels' in dataset,
    detail: 'groupBy with labels',
    remedy: 'Remove groupBy.',
  },
  {
    capability: 'independentRows',
    kind: 'FederatedRound',
    path: 'spec.privacy.guarantee.type',
    matches: (type) => type === 'Rows',
    detail: 'Rows',
    remedy: `Delete the campaign, unless it started before ${CAPABILITIES.independentRows.since}.`,
  },
  {
    capability: 'independentRows',
    kind: 'PrivacyBudget',
    path: 'account.formatVersion',
    matches: (version) => version === 2,
    detail: '2',
    remedy: KEEP_BUDGET,
  },
  {
    capability: 'quantizedForms',
    kind: 'EdgeModel',
    path: 'status.versions[].quantization',
    matches: () => true,
    detail: 'a quantized .tflite form',
    remedy: 'The older hub rejects this source. Start no campaign on the model, and push no quantized file.',
  },
  {
    capability: 'trainers',
    kind: 'EdgeModel',
    path: 'status.format',
    matches: (format) => format === 'safetensors',
    detail: 'safetensors',
    remedy: 'Delete the EdgeModel.',
  },
  {
    capability: 'collectingSites',
    kind: 'Site',
    path: 'status.collects',
    matches: (collects) => collects === true,
    detail: 'true',
    remedy:
      'The site keeps collecting and commanding, but gets no campaign on its sensors until the next upgrade. Tell its owner.',
  },
  {
    capability: 'imports',
    kind: 'EdgeModel',
    path: 'spec.source.storageUri',
    matches: (uri) => !/^(configmap|https):/.test(String(uri)),
    detail: 'neither configmap:// nor https://',
    remedy: 'Recreate the EdgeModel with such a source.',
  },
]

export function listObstacles(kind: string, object: KubeObject, release: string): Obstacle[] {
  const added = listAdditions(kind)
    .filter((addition) => !EXPENDABLE.includes(addition.path) && isUsed(addition, object))
    .map((addition) => ({
      field: describeAddition(addition),
      since: addition.since,
      remedy: chooseRemedy(kind, addition),
    }))
  const used = USES.filter(
    (use) => use.kind === kind && select(object, use.path).some((value) => use.matches(value, object)),
  ).map(({ capability, path, detail, remedy }) => ({
    field: `${path}: ${detail}`,
    since: CAPABILITIES[capability].since,
    remedy,
  }))
  const { namespace, name } = object.metadata
  return [...added, ...used]
    .filter(({ since }) => isNewer(since, release))
    .map((found) => ({ kind, namespace, name, ...found }))
}

/** Returns all values at a path such as `spec.outputs[].holds`. */
function select(object: unknown, path: string): unknown[] {
  let values = [object]
  for (const step of path.match(/\[\]|\w+/g) ?? []) {
    values =
      step === '[]'
        ? values.flat()
        : values.flatMap((value) => (isFields(value) && step in value ? [value[step]] : []))
  }
  return values
}

function isUsed({ path, value, optional, maxItems }: Addition, object: KubeObject): boolean {
  if (optional) {
    const dot = path.lastIndexOf('.')
    return select(object, path.slice(0, dot)).some((parent) => select(parent, path.slice(dot)).length === 0)
  }
  const values = select(object, path)
  if (maxItems !== undefined) return values.some((list) => Array.isArray(list) && list.length > maxItems)
  return value === undefined ? values.length > 0 : values.includes(value)
}

function describeAddition({ path, value, optional, maxItems }: Addition): string {
  if (optional) return `${path}: not set`
  if (maxItems !== undefined) return `${path}: more entries than ${maxItems}`
  return value === undefined ? path || 'the whole kind' : `${path}: ${value}`
}

function chooseRemedy(kind: string, addition: Addition): string {
  const { path, optional } = addition
  if (path === '') return KIND_REMEDIES[kind] ?? 'The older release ignores it.'
  if (kind === 'PrivacyBudget') return path.endsWith('.exchangesRows') ? KEEP_BUDGET : KEEP_GROUPS
  const [, field = ''] = path.match(/\w+/g) ?? []
  if (field in (KINDS.find((each) => each.kind === kind)?.immutable ?? {}))
    return kind === 'EdgeModel' ? KEEP_MANIFEST : DELETE_CAMPAIGN
  if (optional) return `Set it, or delete the ${kind}.`
  return isNewField(addition)
    ? 'Remove it, or the older CRD drops it.'
    : 'Change it, or remove what needs it.'
}
