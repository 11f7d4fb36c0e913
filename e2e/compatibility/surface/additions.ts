// Writes crds/generated/additions.json: what each release, and the working version, added to the schemas of the kinds.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { VERSION } from '#crds/common/names.ts'
import { openApiSchema } from '#crds/definition.ts'
import { KINDS, type Kind } from '#crds/kinds.ts'
import type { Addition } from '#crds/releases/additions.ts'
import type { Schema } from '#crds/validation/schema.ts'
import { PRESENT, RECORDED, RELEASES, VERSIONS } from '../release.ts'
import type { Surface } from './surface.ts'

type Difference = Omit<Addition, 'since'>

const readJson = (...path: string[]): unknown => JSON.parse(readFileSync(join(...path), 'utf8'))

function compare(before: Schema | undefined, after: Schema, path: string): Difference[] {
  if (!before) return [{ path }]
  const { maxItems = Infinity, required = [] } = before
  const inside = (name: string): string => (path ? `${path}.${name}` : name)
  const values = before.enum ? (after.enum ?? []).filter((value) => !before.enum?.includes(value)) : []
  return [
    ...values.flatMap((value) => (typeof value === 'string' ? { path, value } : [])),
    ...(maxItems < (after.maxItems ?? Infinity) ? [{ path, maxItems }] : []),
    ...required.flatMap((name) =>
      after.required?.includes(name) ? [] : { path: inside(name), optional: true },
    ),
    ...Object.entries(after.properties ?? {}).flatMap(([name, field]) =>
      // The operator derives a status again, so nothing is lost with it.
      inside(name) === 'status' ? [] : compare(before.properties?.[name], field, inside(name)),
    ),
    ...(after.items ? compare(before.items, after.items, `${path}[]`) : []),
  ]
}

const surfaces = RELEASES.map((release) => readJson(RECORDED, release, 'surface.json') as Surface)
const releases = RELEASES.map((release) => VERSIONS[release])
const versions = [...releases, (readJson(PRESENT, 'package.json') as { version: string }).version]

function listAdditions({ plural, spec, account }: Kind): Addition[] {
  const properties = { spec: openApiSchema(spec), ...(account && { account: openApiSchema(account) }) }
  const schemas: (Schema | undefined)[] = [
    ...surfaces.map(({ kinds }) => kinds[plural]?.versions[VERSION]),
    { properties, required: ['spec'] },
  ]
  return versions.flatMap((since, index) => {
    const schema = schemas[index]
    return index > 0 && schema
      ? compare(schemas[index - 1], schema, '').map((each) => ({ since, ...each }))
      : []
  })
}

const kinds = KINDS.map((kind) => {
  const lines = listAdditions(kind).map((addition) => `  ${JSON.stringify(addition)}`)
  return ` "${kind.kind}": [\n${lines.join(',\n')}\n ]`
})
writeFileSync(
  join(PRESENT, 'crds/generated/additions.json'),
  `{"releases": ${JSON.stringify(releases)}, "kinds": {\n${kinds.join(',\n')}\n}}\n`,
)
