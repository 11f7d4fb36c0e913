// Checks that offline validation agrees with the API server on the manifests of definition.cluster.test.ts. Also checks
// that every example is valid.
import { globSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { customResourceDefinition } from '../definition.ts'
import { KINDS } from '../kinds.ts'
import { DeviceProfileSpec } from '../device-profile/device-profile.ts'
import { EdgeModelSpec } from '../edge-model/edge-model.ts'
import { FederatedRoundSpec } from '../federated-round/federated-round.ts'
import { VALID_CHANGES, INVALID_CHANGES, type Change } from '../testing/changes.ts'
import {
  profileWithSensor,
  minimalModel,
  minimalProfile,
  minimalRound,
  modelWithRetraining,
  modelWithRollout,
  plannedRound,
  type Manifest,
} from '../testing/manifests.ts'
import { walk } from '../testing/walk.ts'
import { PROTECTED_ROUNDS } from '../testing/invalid-privacy.ts'
import { TREE_ROUNDS } from '../testing/invalid-trees.ts'
import { INVALID_MANIFESTS } from '../testing/invalid-manifests.ts'
import { isTributaryManifest, validate, type ValidationResult } from './validate.ts'
import { readManifests } from './read.ts'
import { validateRules } from './rules.ts'
import { isFields, type Fields, type Schema } from './schema.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const examples = globSync('examples/*/{manifests,sensors}/*.yaml', { cwd: ROOT })

const validateCopy = (manifest: Manifest, before?: Fields): ValidationResult =>
  validate({ ...manifest }, before)

describe('validate rejects', () => {
  it.each(INVALID_MANIFESTS)('$name', ({ manifest, says }) => {
    // Round-trip through JSON, as the API server receives it.
    const { errors } = validate(JSON.parse(JSON.stringify(manifest)) as Fields)
    for (const words of says) expect(errors.join('\n')).toContain(words)
  })

  it.each([
    { spec: { dataset: 'A B' }, says: 'spec.dataset: Invalid value: "A B": must be a name: ' },
    {
      spec: { evaluation: { holdoutFraction: 0 } },
      says: 'spec.evaluation.holdoutFraction: Invalid value: 0: ',
    },
  ])('an invalid spec, and shows the value only once in the error: $spec', ({ spec, says }) => {
    const [line = ''] = validateCopy(minimalRound(spec)).errors
    expect(line.slice(0, says.length)).toBe(says)
  })

  it('an unknown field that exists on Object.prototype', () => {
    const { errors } = validateCopy(minimalRound({ constructor: {} }))
    expect(errors).toEqual(['unknown field "spec.constructor"'])
  })

  it.each([
    { apiVersion: 'tributary.dev/v9', kind: 'FederatedRound' },
    { apiVersion: 'tributary.dev/v1alpha1', kind: 'FederatedRounds' },
  ])('the unknown kind $kind in $apiVersion', ({ apiVersion, kind }) => {
    const { errors } = validate({ ...minimalRound(), apiVersion, kind })
    expect(errors).toEqual([`no matches for kind "${kind}" in version "${apiVersion}"`])
  })

  it.each([
    { metadata: undefined, says: 'metadata.name: Required value: name or generateName is required' },
    {
      metadata: { name: 'a', labels: { site: true } },
      says: 'metadata.labels.site in body must be of type string: "boolean"',
    },
    {
      metadata: { name: 'a', labels: { 'a b': '' } },
      says: 'metadata.labels: Invalid value: every key must be',
    },
    { metadata: { name: 'a', label: { a: 'b' } }, says: 'unknown field "metadata.label"' },
    { metadata: { name: 7 }, says: 'metadata.name in body must be of type string: "integer"' },
  ])('invalid metadata: $metadata', ({ metadata, says }) => {
    const { errors } = validate({ ...minimalRound(), metadata })
    expect(errors.join('\n')).toContain(says)
  })
})

describe('validate accepts', () => {
  it.each(examples)('the example %s', (file) => {
    const manifests = readManifests(readFileSync(`${ROOT}${file}`)).filter(isTributaryManifest)
    expect(manifests.length).toBeGreaterThan(0)
    expect(manifests.flatMap((manifest) => validate(manifest).errors)).toEqual([])
  })

  it.each([
    { manifest: minimalRound(), spec: FederatedRoundSpec },
    { manifest: minimalModel(), spec: EdgeModelSpec },
    ...[plannedRound(), ...PROTECTED_ROUNDS, ...TREE_ROUNDS].map((manifest) => ({
      manifest,
      spec: FederatedRoundSpec,
    })),
    { manifest: modelWithRollout(), spec: EdgeModelSpec },
    { manifest: modelWithRetraining(), spec: EdgeModelSpec },
    { manifest: minimalProfile(), spec: DeviceProfileSpec },
    { manifest: profileWithSensor(), spec: DeviceProfileSpec },
  ])(
    'a valid manifest and applies the same defaults as the zod schema ($manifest.kind $manifest.metadata.name)',
    ({ manifest, spec }) => {
      const { object, errors } = validateCopy(manifest)
      expect(errors).toEqual([])
      expect(object['spec']).toEqual(spec.parse(manifest.spec))
    },
  )

  it.each(['digits-', 'a'.repeat(99)])('the generateName %s', (generateName) => {
    expect(validate({ ...minimalRound(), metadata: { generateName } }).errors).toEqual([])
  })

  it('null in place of an absent field, and two spellings of one quantity', () => {
    const resources = { requests: { cpu: '700m' }, limits: { cpu: '0.7' } }
    const { errors } = validateCopy(minimalRound({ until: null, template: { resources } }))
    expect(errors).toEqual([])
  })
})

describe('validate on update', () => {
  /** Applies a JSON merge patch, like `kubectl patch --type=merge`. */
  const mergePatch = (value: unknown, change: unknown): unknown => {
    if (!isFields(change)) return change
    const fields = isFields(value) ? value : {}
    const parts = Object.entries(change).map(([name, part]) => [name, mergePatch(fields[name], part)])
    return { ...fields, ...Object.fromEntries(parts) }
  }
  const validateUpdate = ({ stored, change }: Change): readonly string[] => {
    const before = validateCopy(stored).object
    return validate({ ...before, spec: mergePatch(before['spec'], change) }, before).errors
  }

  it.each(INVALID_CHANGES)('rejects a change to $name', (change) => {
    expect(validateUpdate(change).join('\n')).toContain(change.says)
  })

  it.each(VALID_CHANGES)('accepts a change to $name', (change) => {
    expect(validateUpdate(change)).toEqual([])
  })

  it('matches old and new list items by key', () => {
    const rule = { rule: 'self.size == oldSelf.size', message: 'size cannot be changed' }
    const schema: Schema = {
      type: 'array',
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['name'],
      items: {
        type: 'object',
        properties: { size: { type: 'integer' } },
        'x-kubernetes-validations': [rule],
      },
    }
    const before = [
      { name: 'a', size: 1 },
      { name: 'b', size: 2 },
    ]
    const after = [
      { name: 'b', size: 2 },
      { name: 'a', size: 3 },
      { name: 'c', size: 4 },
    ]
    expect([...validateRules(schema, after, before)]).toEqual([
      { path: '[1]', text: 'Invalid value: size cannot be changed' },
    ])
  })
})

it.each(['self.a.missing()', 'self.b > 1', 'self.a ==='])(
  'reports a rule that cannot be evaluated: %s',
  (rule) => {
    const schema: Schema = { type: 'object', 'x-kubernetes-validations': [{ rule, message: 'never said' }] }
    const [fault] = validateRules(schema, { a: 1 }, undefined, 'spec')
    expect(fault?.path).toBe('spec')
    expect(fault?.text).toContain(`the rule ${JSON.stringify(rule)} cannot be evaluated`)
  },
)

it('the validator supports every schema keyword that the CRDs use', () => {
  const known = [
    'type',
    'description',
    'default',
    'enum',
    'minimum',
    'maximum',
    'exclusiveMinimum',
    'exclusiveMaximum',
    'minLength',
    'maxLength',
    'pattern',
    'minItems',
    'maxItems',
    'items',
    'maxProperties',
    'properties',
    'additionalProperties',
    'required',
    'x-kubernetes-int-or-string',
    'x-kubernetes-validations',
    'x-kubernetes-list-type',
    'x-kubernetes-list-map-keys',
    'x-kubernetes-preserve-unknown-fields',
    // The map type affects only server-side apply.
    'format',
    'x-kubernetes-map-type',
  ]
  const specs = KINDS.map(
    (kind) =>
      (
        customResourceDefinition(kind) as unknown as {
          spec: { versions: [{ schema: { openAPIV3Schema: { properties: { spec: Fields } } } }] }
        }
      ).spec.versions[0].schema.openAPIV3Schema.properties.spec,
  )
  const used = new Set(specs.flatMap((spec) => [...walk(spec)].flatMap(({ node }) => Object.keys(node))))
  expect([...used].filter((keyword) => !known.includes(keyword))).toEqual([])
})
