// The unit that an epsilon is about. Epsilons of different units neither add up nor stand in for each other. This
// module imports nothing, because the dashboard's pages use it.

export interface PrivacyUnit {
  /** Nodes, Rows or Groups. */
  readonly protects: string
  /** The columns that identify a group. A rollback to 0.4.0 drops them from stored objects. */
  readonly groupBy?: readonly string[] | undefined
}

interface UnitSettings {
  readonly type: 'Nodes' | 'Rows'
  readonly groupBy?: string[] | undefined
  readonly rows?: { readonly groupBy?: string[] | undefined } | undefined
}

/** Takes the guarantee of a campaign's spec, or its resolved settings. */
export function getUnit({ type, rows, groupBy = rows?.groupBy }: UnitSettings): {
  protects: 'Nodes' | 'Rows' | 'Groups'
  groupBy?: string[]
} {
  return groupBy ? { protects: 'Groups', groupBy } : { protects: type }
}

/** Neither the order nor a repeated column changes the groups. No columns mean one row. */
export const areSameColumns = (a: readonly string[] = [], b: readonly string[] = []): boolean =>
  new Set(a).symmetricDifference(new Set(b)).size === 0

/** Groups whose columns were dropped match nothing. */
export function isSameUnit(a: PrivacyUnit, b: PrivacyUnit): boolean {
  if (a.protects !== 'Groups' || b.protects !== 'Groups') return a.protects === b.protects
  return Boolean(a.groupBy?.length) && areSameColumns(a.groupBy, b.groupBy)
}

/** Whether a guarantee for `released` also bounds `unit`. A node has all rows of a group, but no other unit nests. */
export const boundsUnit = (released: PrivacyUnit, unit: PrivacyUnit): boolean =>
  released.protects === 'Nodes' || isSameUnit(released, unit)

/** Such as "Rows" or "Groups by site and patient". */
export const describeUnit = ({ protects, groupBy }: PrivacyUnit): string =>
  groupBy ? `${protects} by ${groupBy.join(' and ')}` : protects
