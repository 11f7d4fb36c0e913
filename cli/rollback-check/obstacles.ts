// Finds what the previous release would not understand in an object: new fields, values and kinds. Pure.
import { isDeepStrictEqual } from 'node:util'
import { KINDS } from '#crds/kinds.ts'
import type { Addition } from '#crds/releases/additions.ts'
import { isFields } from '#crds/validation/schema.ts'
import type { KubeObject } from '#operator/kube/types.ts'

export interface Obstacle {
  readonly kind: string
  readonly namespace?: string | undefined
  readonly name: string
  readonly field: string
  readonly remedy: string
}

/** No edit can take the addition out before the rollback, or put it back after the next upgrade. */
const IMMUTABLE_REMEDIES: Record<string, string> = {
  FederatedRound: 'Delete the campaign, even if it has finished. Its published versions stay.',
  EdgeModel:
    'This cannot be changed, or set again after a rollback. Save the versions that you need with tributary pull, and recreate the EdgeModel without it.',
  PrivacyBudget:
    'This cannot be changed, or set again after a rollback. Save the budget with its account, and train no campaign on its data set until you have upgraded again and recreated the budget from that copy.',
}

export function listObstacles(kind: string, object: KubeObject, additions: readonly Addition[]): Obstacle[] {
  const { namespace, name } = object.metadata
  return additions
    .filter((addition) => isUsed(addition, object))
    .map((addition) => ({
      kind,
      namespace,
      name,
      field: describeAddition(addition),
      remedy: chooseRemedy(kind, addition),
    }))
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

function isUsed(addition: Addition, object: KubeObject): boolean {
  const { path, value, optional, maxItems } = addition
  if (optional) {
    const dot = path.lastIndexOf('.')
    return select(object, path.slice(0, dot)).some((parent) => select(parent, path.slice(dot)).length === 0)
  }
  const values = select(object, path)
  if (maxItems !== undefined) return values.some((list) => Array.isArray(list) && list.length > maxItems)
  if (value !== undefined) return values.includes(value)
  // Every object has a default, and gets it back with the next upgrade.
  return values.some((each) => !isDeepStrictEqual(each, addition.default))
}

function describeAddition({ path, value, optional, maxItems }: Addition): string {
  if (optional) return `${path}: not set`
  if (maxItems !== undefined) return `${path}: more entries than ${maxItems}`
  return value === undefined ? path || 'the whole kind' : `${path}: ${value}`
}

function chooseRemedy(kind: string, { path, value, optional, maxItems }: Addition): string {
  if (path === '') return 'The previous release ignores it.'
  const remedy = IMMUTABLE_REMEDIES[kind]
  if (remedy !== undefined && isLocked(kind, path)) return remedy
  if (optional) return `Set it, or delete the ${kind}.`
  return (value ?? maxItems) === undefined
    ? 'Remove it, or the older CRD drops it.'
    : 'Change it, or remove what needs it.'
}

/** Whether users cannot edit the path. Only the operator writes an account. */
function isLocked(kind: string, path: string): boolean {
  const fields = KINDS.find((each) => each.kind === kind)?.immutable ?? []
  const steps = `${path.replaceAll('[]', '')}.`
  return ['account', ...fields.map((field) => `spec.${field}`)].some((each) => steps.startsWith(`${each}.`))
}
