// Finds what a schema accepts beyond an earlier one.
import type { Addition } from '#crds/releases/additions.ts'
import { pruneAndDefault } from '#crds/validation/prune-and-default.ts'
import type { Schema } from '#crds/validation/schema.ts'

export function findAdditions(before: Schema | undefined, after: Schema, path = ''): Addition[] {
  if (!before) return [describeNewField(after, path)]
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
      findAdditions(before.properties?.[name], field, inside(name)),
    ),
    ...(after.items ? findAdditions(before.items, after.items, `${path}[]`) : []),
  ]
}

function describeNewField(schema: Schema, path: string): Addition {
  if (schema.default === undefined) return { path }
  return { path, default: pruneAndDefault(schema, schema.default, path, []) }
}
