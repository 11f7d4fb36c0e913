// Reads a release's public API: CRD schemas, chart values and names. Excludes stored and wire formats.
import { globSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'

import { parse } from 'yaml'

import { type Names, extractNames } from './names.ts'
import type { Schema } from './schemas.ts'

export interface Surface {
  /** Keyed by the kind's plural name. */
  readonly kinds: Record<string, Kind>
  readonly values: Schema
  /** The values of the site chart. */
  readonly siteValues: Schema
  readonly names: Names
}

export interface Kind {
  readonly names: Schema
  readonly scope: string
  /** The schema of each served version. */
  readonly versions: Record<string, Schema>
}

interface Definition {
  readonly spec: {
    readonly names: Schema & { readonly plural: string }
    readonly scope: string
    readonly versions: readonly {
      readonly name: string
      readonly served: boolean
      readonly schema: { readonly openAPIV3Schema: Schema }
    }[]
  }
}

const SITE_VALUES = 'charts/tributary-site/values.schema.json'

export async function readSurface(sources: string): Promise<Surface> {
  const read = async (path: string): Promise<string> => await readFile(join(sources, path), 'utf8')
  const files = globSync('crds/yaml/tributary.dev_*.yaml', { cwd: sources }).sort()
  const definitions = await Promise.all(files.map(async (file) => parse(await read(file)) as Definition))
  const values = JSON.parse(await read('charts/tributary/values.schema.json')) as Schema
  return {
    kinds: Object.fromEntries(definitions.map((each) => [each.spec.names.plural, toKind(each)])),
    values: withoutProse(values) as Schema,
    siteValues: withoutProse(JSON.parse(await read(SITE_VALUES))) as Schema,
    names: extractNames(sources),
  }
}

function toKind({ spec: { names, scope, versions } }: Definition): Kind {
  const served = versions.filter(({ served: isServed }) => isServed)
  const schemas = served.map(({ name, schema }) => [name, withoutProse(schema.openAPIV3Schema) as Schema])
  return { names, scope, versions: Object.fromEntries(schemas) as Record<string, Schema> }
}

/** Strips descriptions and messages, which may change. A field named `message` is kept: its value is not a string. */
function withoutProse(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutProse)
  if (typeof value !== 'object' || value === null) return value
  const kept = Object.entries(value).filter(
    ([name, entry]) =>
      !(['description', 'message', 'messageExpression'].includes(name) && typeof entry === 'string'),
  )
  return Object.fromEntries(kept.map(([name, entry]) => [name, withoutProse(entry)]))
}
