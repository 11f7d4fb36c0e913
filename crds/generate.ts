// Generates the CRD YAML, the JSON schema and the tables in docs/reference/api.md. Run by `make generate`.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { stringify } from 'yaml'
import { customResourceDefinition } from './definition.ts'
import { KINDS, type Kind } from './kinds.ts'
import { GROUP } from './common/names.ts'
import { manifestsJsonSchema } from './json-schema.ts'
import { PORTABLE_YAML } from './portable-yaml.ts'
import { REASONS } from './problems/problems.ts'
import { withFields, withReasons } from './reference.ts'

export const customResourceDefinitionFile = (kind: Kind): string => `${GROUP}_${kind.plural}.yaml`

export function customResourceDefinitionYaml(kind: Kind): string {
  const text = stringify(customResourceDefinition(kind), {
    ...PORTABLE_YAML,
    lineWidth: 110,
    aliasDuplicateObjects: false,
  })
  return `# Generated from crds/ by \`make generate\`. Do not edit.\n${text}`
}

if (import.meta.main) {
  const dir = fileURLToPath(new URL('./yaml/', import.meta.url))
  mkdirSync(dir, { recursive: true })
  for (const kind of KINDS)
    writeFileSync(dir + customResourceDefinitionFile(kind), customResourceDefinitionYaml(kind))
  const schema = fileURLToPath(new URL('./generated/tributary.schema.json', import.meta.url))
  writeFileSync(schema, `${JSON.stringify(manifestsJsonSchema(), undefined, 1)}\n`)
  const page = fileURLToPath(new URL('../docs/reference/api.md', import.meta.url))
  writeFileSync(page, withReasons(withFields(readFileSync(page, 'utf8'), KINDS), REASONS))
}
