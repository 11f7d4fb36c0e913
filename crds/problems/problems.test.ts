// The types report a condition reason without a row. These tests report a row that does not help.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { openApiSchema } from '../definition.ts'
import { KINDS } from '../kinds.ts'
import { type Advice, fillCommand, fillText } from './advice.ts'
import { AGENT_ADVICE, PARTICIPANT_ADVICE } from './nodes/reasons.ts'
import { PREFLIGHT_ADVICE } from './preflight.ts'
import { REASONS } from './problems.ts'
import type { Rows } from './row.ts'

const ALL: Advice[] = [
  ...Object.values(REASONS).flatMap((rows: Rows) =>
    Object.values(rows).flatMap(({ advice }) => advice ?? []),
  ),
  ...[PARTICIPANT_ADVICE, AGENT_ADVICE].flatMap((table) => Object.values(table)),
].flatMap((advice) => [advice, ...Object.values(advice.byCondition ?? {})])
const TEXT = [
  ...ALL.flatMap(({ cause, next, command = '' }) => [cause, next, command]),
  ...Object.values(PREFLIGHT_ADVICE).map(({ next }) => next),
].join('\n')
const read = (file: string): string => readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8')

it.each([
  ['a node', PARTICIPANT_ADVICE],
  ['a training pod', PARTICIPANT_ADVICE],
  ['an agent', AGENT_ADVICE],
])('has advice for every documented reason of %s', (subject, table) => {
  const [section = ''] =
    read('docs/reference/api.md').split(`### Reasons of ${subject}\n`)[1]?.split('\n#') ?? []
  const reasons = [...section.matchAll(/^\| (`.*?`) \|/gm)].flatMap(
    ([, cell = '']) => cell.match(/\w+/g) ?? [],
  )
  expect(reasons.length).toBeGreaterThan(10)
  expect(reasons.filter((reason) => !(reason in table))).toEqual([])
})

it('names only fields that exist', () => {
  interface Schema {
    properties?: Record<string, Schema>
    items?: Schema
    additionalProperties?: Schema
  }
  const has = (schema: Schema | undefined, [name, ...rest]: string[]): boolean => {
    const { properties, additionalProperties } = schema?.items ?? schema ?? {}
    return name === undefined ? schema !== undefined : has(properties?.[name] ?? additionalProperties, rest)
  }
  const roots = KINDS.map(({ spec, status }) => ({
    properties: { spec: openApiSchema(spec), ...(status && { status: openApiSchema(status) }) },
  }))
  const fields = TEXT.replaceAll('[0]', '').match(/\b(spec|status)(\.\w+)+/g) ?? []
  expect(fields.length).toBeGreaterThan(80)
  const unknown = fields.filter((field) => !roots.some((root) => has(root, field.split('.'))))
  // The field selector of pods.
  expect([...new Set(unknown)]).toEqual(['spec.nodeName'])
})

it.each(['FederatedRound', 'EdgeModel'])('never asks to edit an immutable field of a %s', (kind) => {
  const crd = read(`crds/yaml/tributary.dev_${kind.toLowerCase()}s.yaml`)
  const immutable = new Set(crd.match(/(?<![.\w])\w+(?= cannot be changed: )/g))
  const naming = ALL.map(({ next }) => next).filter((next) =>
    next.match(/(?<=\bspec\.)\w+/g)?.some((field) => immutable.has(field)),
  )
  expect(naming.length).toBeGreaterThan(1)
  expect(naming.filter((next) => !/recreate/i.test(next) && !next.includes(`another ${kind}`))).toEqual([])
})

it('names only chart values and pages that exist', () => {
  const values = TEXT.match(/\b(hub|agent|trainers)\.[a-z]\w+/g) ?? []
  const readme = read('charts/tributary/README.md')
  expect(values.length).toBeGreaterThan(10)
  expect(values.filter((value) => !readme.includes(`\`${value}`))).toEqual([])
  for (const page of new Set(TEXT.match(/docs\/[\w/-]+\.md/g))) expect(read(page)).toMatch(/^# /)
})

it('uses only placeholders that have a value', () => {
  const values = {
    name: 'a',
    namespace: 'a',
    uid: 'a',
    system: 'a',
    model: 'a',
    profile: 'a',
    dataset: 'a',
    node: 'a',
  }
  expect(fillText(TEXT, values)).toBe(TEXT.replaceAll(/\{[a-z]+\}/g, 'a'))
})

it('keeps text from a status a single word of a command', () => {
  const node = `a'; echo $(echo b) "c" \`echo d\` {name}`
  const command = fillCommand('printf [%s] {node}', { node, name: 'x' })
  expect(execFileSync('sh', ['-fc', command], { encoding: 'utf8' })).toBe(`[${node}]`)
})
