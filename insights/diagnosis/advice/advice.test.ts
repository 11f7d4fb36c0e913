// The types report a condition reason without an entry. These tests report an entry that does not help.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { KINDS, openApiSchema } from '#crds/definition.ts'
import { REASONS, type Row } from '#crds/reasons.ts'
import { type Advice, type AdviceTable, fillCommand, fillText } from './advice.ts'
import { CAMPAIGN_ADVICE } from './campaigns.ts'
import { IMMUTABLE_FIELDS, withImmutableNote } from './immutable.ts'
import { MODEL_ADVICE } from './models.ts'
import { AGENT_ADVICE, PARTICIPANT_ADVICE } from './nodes.ts'
import { PROFILE_ADVICE } from './profiles.ts'

const TABLES = { FederatedRound: CAMPAIGN_ADVICE, EdgeModel: MODEL_ADVICE, DeviceProfile: PROFILE_ADVICE }
const ALL: Advice[] = [...Object.values(TABLES), PARTICIPANT_ADVICE, AGENT_ADVICE]
  .flatMap((table: AdviceTable) => Object.values(table))
  .flatMap((advice) => (advice ? [advice, ...Object.values(advice.byCondition ?? {})] : []))
const TEXT = ALL.flatMap(({ cause, next, command = '' }) => [cause, next, command]).join('\n')
const read = (file: string): string => readFileSync(new URL(`../../../${file}`, import.meta.url), 'utf8')

describe('condition reasons', () => {
  it.each(Object.keys(TABLES) as (keyof typeof TABLES)[])(
    'of %s have advice unless they are healthy',
    (kind) => {
      const rows: Record<string, Row> = REASONS[kind]
      const table: AdviceTable = TABLES[kind]
      const advised = Object.keys(table).filter((reason) => table[reason])
      expect(advised.sort()).toEqual(
        Object.keys(rows)
          .filter((reason) => rows[reason]?.meaning)
          .sort(),
      )
    },
  )
})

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

it.each(Object.entries(IMMUTABLE_FIELDS))('knows which fields of %s cannot be edited', (kind, fields) => {
  const crd = read(`crds/yaml/tributary.dev_${kind.toLowerCase()}s.yaml`)
  const immutable = crd.match(/(?<![.\w])\w+(?= cannot be changed: )/g)
  expect([...new Set(immutable)].sort()).toEqual(fields)
})

it.each([
  ['Lower spec.training.epochs.', ' To change spec.training, create another FederatedRound.'],
  ["Correct the profile's spec.datasets, or raise spec.rounds.", ''],
  ['Recreate the campaign with the right spec.dataset.', ''],
])('adds to "%s" how to change an immutable field', (next, note) => {
  expect(withImmutableNote(next)).toBe(next + note)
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
