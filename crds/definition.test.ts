// Checks the schemas, without a cluster, for unsupported keywords and missing descriptions. Only a real API server can
// tell whether CEL rules compile and fit the cost budget; see definition.cluster.test.ts.
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { z } from 'zod'
import { customResourceDefinition, openApiSchema } from './definition.ts'
import { KINDS } from './kinds.ts'
import { customResourceDefinitionFile, customResourceDefinitionYaml } from './generate.ts'
import { walk, type SchemaNode } from './testing/walk.ts'

const FORBIDDEN_KEYWORDS = [
  '$ref',
  '$defs',
  'definitions',
  'allOf',
  'anyOf',
  'oneOf',
  'not',
  'const',
  'tuple',
  'prefixItems',
  'patternProperties',
  'propertyNames',
  'dependencies',
  'id',
  '$schema',
  'uniqueItems',
]

const isObject = (value: unknown): value is SchemaNode =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const isProperFraction = ({ minimum, maximum, exclusiveMinimum, exclusiveMaximum }: SchemaNode): boolean =>
  minimum === 0 && maximum === 1 && exclusiveMinimum === true && exclusiveMaximum === true

/** Each check examines a single schema node. Its key names the problem that it detects. */
const CHECKS: Record<string, (node: SchemaNode) => boolean> = {
  'additionalProperties beside properties': (node) =>
    isObject(node['properties']) && 'additionalProperties' in node,
  'exclusiveMinimum is a number': (node) => typeof node['exclusiveMinimum'] === 'number',
  'exclusiveMaximum is a number': (node) => typeof node['exclusiveMaximum'] === 'number',
  // The API server rounds a fractional bound when it checks an integer. For example, it accepts 0 although the minimum
  // is 0.01.
  'a bound is a fraction': (node) =>
    ['minimum', 'maximum'].some((bound) => bound in node && !Number.isInteger(node[bound])),
  // It also converts the bound to an int64, which overflows.
  'a bound exceeds int64': (node) =>
    ['minimum', 'maximum'].some((bound) => Math.abs(Number(node[bound])) >= 2 ** 63),
  // See DISTINCT_NUMBERS. No whole number lies between 0 and 1.
  'a set of type number may have whole numbers': ({ items, 'x-kubernetes-list-type': type }) =>
    type === 'set' && isObject(items) && items['type'] === 'number' && !isProperFraction(items),
  'no type': (node) => node['type'] === undefined && node['x-kubernetes-int-or-string'] !== true,
  'not one type': (node) => Array.isArray(node['type']) || node['type'] === 'null',
  'no items': (node) => node['type'] === 'array' && !isObject(node['items']),
}

const findProblems = (node: SchemaNode): string[] => [
  ...FORBIDDEN_KEYWORDS.filter((keyword) => keyword in node),
  ...Object.keys(CHECKS).filter((name) => CHECKS[name]?.(node)),
]

const unbounded = (node: SchemaNode): string[] => {
  if (node['type'] === 'array') return 'maxItems' in node ? [] : ['maxItems']
  if (isObject(node['additionalProperties'])) return 'maxProperties' in node ? [] : ['maxProperties']
  if (node['type'] !== 'string') return []
  return ['maxLength', 'enum', 'format'].some((keyword) => keyword in node) ? [] : ['maxLength']
}

const findings = (root: SchemaNode, check: (node: SchemaNode) => string[]): string[] =>
  [...walk(root)].flatMap(({ path, node }) => check(node).map((problem) => `${path}: ${problem}`))

describe.each(KINDS.map((kind) => ({ name: kind.kind, kind })))('$name', ({ kind }) => {
  const roots: [string, SchemaNode][] = [['spec', openApiSchema(kind.spec)]]
  if (kind.account) roots.push(['account', openApiSchema(kind.account)])
  if (kind.status) roots.push(['status', openApiSchema(kind.status)])

  it.each(roots)('%s uses only keywords allowed in a structural schema', (_name, root) => {
    expect(findings(root, findProblems)).toEqual([])
  })

  it.each(roots)('%s bounds every list, map and string', (_name, root) => {
    expect(findings(root, unbounded)).toEqual([])
  })

  it.each(roots)('%s describes every field', (_name, root) => {
    const missing = [...walk(root)].filter(({ node, isField }) => isField && !node['description'])
    expect(missing.map(({ path }) => path)).toEqual([])
  })

  it.each(roots)('%s gives every rule a descriptive message', (_name, root) => {
    const rules = [...walk(root)].flatMap(
      ({ node }) => (node['x-kubernetes-validations'] ?? []) as { rule: string; message?: string }[],
    )
    expect(rules.filter(({ message }) => message === undefined || message.length < 15)).toEqual([])
  })

  it('matches the committed YAML files', () => {
    const committed = readFileSync(
      new URL(`yaml/${customResourceDefinitionFile(kind)}`, import.meta.url),
      'utf8',
    )
    expect(committed).toBe(customResourceDefinitionYaml(kind))
    expect(parse(committed)).toEqual(customResourceDefinition(kind))
  })

  it('stays well below the 262,144 bytes that kubectl apply can keep in its annotation', () => {
    // Count each <, > and & as six bytes, because Go escapes them in JSON. CEL rules contain many of them.
    const json = JSON.stringify(customResourceDefinition(kind)).replaceAll(/[<>&]/g, String.raw`\u0000`)
    expect(Buffer.byteLength(json)).toBeLessThan(230_000)
  })

  it.each(['yaml', '../charts/tributary/templates/crds'])(
    'has no number in %s that YAML 1.1 reads as text',
    (dir) => {
      const text = readFileSync(
        new URL(`${dir}/${customResourceDefinitionFile(kind)}`, import.meta.url),
        'utf8',
      )
      expect(text.match(/^ *(\w+:|-) -?\d+e[-+]?\d+$/gm)).toBeNull()
    },
  )

  it('has printer columns that refer only to observed fields or the age', () => {
    // Like a ResourceQuota, a kind with an account shows its limit beside what is used.
    const shown = kind.account ? roots : roots.slice(-1)
    const observed = new Set(
      shown.flatMap(([name, root]) => [...walk(root)].map(({ path }) => `.${name}${path}`)),
    )
    const unknown = kind.columns
      .map((column) => column.jsonPath.replace(/\[.*$/, ''))
      .filter((path) => path !== '.metadata.creationTimestamp' && !observed.has(path))
    expect(unknown).toEqual([])
  })
})

describe('structural schema check', () => {
  it.each([
    { name: 'a union', shape: z.union([z.string(), z.int()]), want: ': anyOf' },
    {
      name: 'a strict object',
      shape: z.strictObject({ a: z.int() }),
      want: ': additionalProperties beside properties',
    },
    { name: 'a tuple', shape: z.object({ a: z.tuple([z.int()]) }), want: '.a[]: anyOf' },
    {
      name: 'a fractional bound',
      shape: z.object({ a: z.number().min(0.5) }),
      want: '.a: a bound is a fraction',
    },
    { name: 'a huge bound', shape: z.object({ a: z.number().max(1e30) }), want: '.a: a bound exceeds int64' },
    { name: 'an untyped field', shape: z.object({ a: z.unknown() }), want: '.a: no type' },
  ])('finds $name', ({ shape, want }) => {
    expect(findings(openApiSchema(shape), findProblems)).toContain(want)
  })

  it('finds an unbounded string inside a list', () => {
    expect(findings(openApiSchema(z.array(z.string()).max(2)), unbounded)).toEqual(['[]: maxLength'])
  })
})
