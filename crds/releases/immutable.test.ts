import { describe, expect, it } from 'vitest'
import { openApiSchema } from '../definition.ts'
import { protectionRules } from '../federated-round/federated-round.ts'
import { KINDS } from '../kinds.ts'
import { validateRules } from '../validation/rules.ts'
import { isNewField, listAdditions } from './additions.ts'
import { buildImmutableRules } from './immutable.ts'

/** Builds an object that has only the given path, and `value` at its end. */
function nest([step, ...rest]: readonly string[], value: unknown): unknown {
  if (step === undefined) return value
  const inner = nest(rest, value)
  if (step === '[]') return [inner]
  return inner === undefined ? {} : { [step]: inner }
}

describe.each(KINDS.filter(({ immutable }) => immutable))('a $kind', ({ kind, spec, immutable = {} }) => {
  const schema = { 'x-kubernetes-validations': buildImmutableRules(kind, openApiSchema(spec), immutable) }
  const droppable = listAdditions(kind)
    .filter(
      (addition) => isNewField(addition) && (/^spec\.(\w+)/.exec(addition.path)?.[1] ?? '') in immutable,
    )
    .map(({ path }) => path)

  it.each(droppable)('may regain %s, and lose it only while the hub rejects it', (path) => {
    const steps = path.match(/\[\]|\w+/g) ?? []
    const withValue = (value?: unknown): object => {
      const object = nest(steps, value) as { spec: Record<string, object> }
      // The API server fills in the type.
      const { trainer } = object.spec
      return trainer ? { spec: { trainer: { type: 'Trees', ...trainer } } } : object
    }
    const isList = ['spec.inputs', 'spec.outputs'].includes(path)
    const [one, other] = ['a', 'b'].map((type) =>
      withValue(isList ? [{ column: type, window: type }] : { type, epochs: type, secureAggregation: type }),
    )
    const isAccepted = (before: unknown, after: unknown, reason: string): boolean =>
      validateRules(schema, after, { ...(before as object), status: { conditions: [{ reason }] } }).next()
        .done === true
    expect({
      set: isAccepted(withValue(), one, 'Admitted'),
      removed: isAccepted(one, withValue(), 'Admitted'),
      removedWhileRejected: isAccepted(one, withValue(), 'HubRejected'),
      changedWhileRejected: isAccepted(one, other, 'HubRejected'),
    }).toEqual({ set: true, removed: false, removedWhileRejected: true, changedWhileRejected: false })
  })
})

it.each([
  { spec: { privacy: {}, aggregation: {} } },
  { spec: { aggregation: { clipping: {} } } },
  { spec: { aggregation: { maxSamples: 5 } } },
])('lets a campaign regain a protection only before its first round, and never lose it: $spec', (after) => {
  const schema = { 'x-kubernetes-validations': protectionRules }
  const isAccepted = (round: number): boolean =>
    validateRules(schema, after, { spec: { aggregation: {} }, status: { round } }).next().done === true
  expect([0, 1].map(isAccepted)).toEqual([true, false])
  const rejected = { ...after, status: { round: 0, conditions: [{ reason: 'HubRejected' }] } }
  expect([...validateRules(schema, { spec: { aggregation: {} } }, rejected)]).toHaveLength(1)
})
