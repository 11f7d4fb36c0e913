// Finds the fields in which the specs of campaigns differ.
import { toRecordedSpec } from '#crds/campaign-record/recorded-spec.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { CampaignSource } from '../campaign-source.ts'
import { toEffectiveSpec } from '../effective-spec.ts'
import type { DifferingSetting } from './comparison.ts'
import { getEffectiveSpec } from '#crds/federated-round/effective.ts'

export interface ComparableSpec {
  spec: Partial<FederatedRoundSpec>
  omittedFields?: string[] | undefined
}

/** A live spec is redacted like a record's, so that a comparison can be passed on and has no false differences. */
export function getComparableSpec({ campaign, record }: CampaignSource): ComparableSpec {
  return campaign ? toRecordedSpec(getEffectiveSpec(campaign)) : (record?.spec.campaign ?? { spec: {} })
}

export function listDifferingSettings(specs: readonly ComparableSpec[]): DifferingSetting[] {
  const flat = specs.map(({ spec }) => new Map(flatten(toEffectiveSpec(spec), '')))
  const paths = [...new Set(flat.flatMap((fields) => [...fields.keys()]))].sort()
  const isOmitted = (path: string, index: number): boolean =>
    specs[index]?.omittedFields?.some((field) => `${path}.`.startsWith(`${field}.`)) ?? false
  return paths
    .map((path) => ({
      path,
      values: flat.map(
        (fields, index) => fields.get(path) ?? (isOmitted(path, index) ? '(not recorded)' : null),
      ),
    }))
    .filter(({ values }) => values.some((value) => value !== values[0]))
}

/** A list of scalars is one setting. */
function flatten(value: unknown, path: string): [string, string][] {
  if (value === undefined) return []
  if (!isContainer(value)) return [[path, typeof value === 'string' ? value : JSON.stringify(value)]]
  if (Array.isArray(value))
    return value.some(isContainer)
      ? value.flatMap((item, index) => flatten(item, `${path}[${index}]`))
      : [[path, `[${value.join(', ')}]`]]
  return Object.entries(value).flatMap(([key, child]) => flatten(child, path === '' ? key : `${path}.${key}`))
}

const isContainer = (value: unknown): value is object => typeof value === 'object' && value !== null
