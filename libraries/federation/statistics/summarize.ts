// Combines the nodes' responses to a Statistics task, overall and per zone.
import { sum } from '#util/sum.ts'
import type { Statistics } from '../wire/generated/tributary.ts'
import { type ColumnResult, addCounts, createEmptyCounts, describeColumn } from './describe-column.ts'
import { type ColumnCounts, type StatisticsRequest, countGroups } from './request.ts'
import { countRows, decodeCounts, type NodeCounts } from './response.ts'

interface NodeStatistics {
  readonly zone?: string | undefined
  readonly statistics: Statistics | undefined
}

interface PartResult {
  nodes: number
  rows: number
  suppressedRows: number
  suppressedShare: number
  columns: ColumnResult[]
  groups?: { category?: string; rows: number; columns: ColumnResult[] }[]
}

/** The fields are documented in crds/federated-round/statistics.ts. */
export interface StatisticsResult extends PartResult {
  columns: (ColumnResult & { binEdges?: number[]; categories?: string[] })[]
  zones?: (PartResult & { zone: string })[]
  omittedZones?: number
}

/** The result is part of a Kubernetes object, which is limited to about 1.5 MiB. */
const MAX_ZONE_BYTES = 512 * 1024
const MAX_ZONES = 100

/** The sums of some nodes. Every group is present. */
interface Totals {
  readonly nodes: number
  readonly rows: number
  readonly groups: readonly (readonly ColumnCounts[])[]
}

/** Keeps only sums in memory. Add the nodes in order of name, so that rounding does not depend on their arrival. */
export class StatisticsAggregator {
  readonly #request: StatisticsRequest
  readonly #zones = new Map<string, Totals>()
  readonly #omittedZones = new Set<string>()
  #overall: Totals

  constructor(request: StatisticsRequest) {
    this.#request = request
    this.#overall = createTotals(request)
  }

  add({ zone = '', statistics }: NodeStatistics): void {
    if (!statistics) return
    const request = this.#request
    const counts = decodeCounts(request, statistics)
    this.#overall = addNode(request, this.#overall, counts)
    if (this.#zones.size === MAX_ZONES && !this.#zones.has(zone)) this.#omittedZones.add(zone)
    else this.#zones.set(zone, addNode(request, this.#zones.get(zone) ?? createTotals(request), counts))
  }

  summarize(): StatisticsResult {
    const overall = summarizePart(this.#request, this.#overall)
    const columns = overall.columns.map((column, index) => {
      const { binEdges, categories } = this.#request.columns[index] ?? {}
      return { ...column, ...(binEdges && { binEdges }), ...(categories && { categories }) }
    })
    const hasZones = [...this.#zones.keys()].some((zone) => zone !== '')
    return { ...overall, columns, ...(hasZones && this.#summarizeZones()) }
  }

  #summarizeZones(): Pick<StatisticsResult, 'zones' | 'omittedZones'> {
    const zones: NonNullable<StatisticsResult['zones']> = []
    let bytes = 0
    for (const [zone, totals] of [...this.#zones].sort(([a], [b]) => (a < b ? -1 : 1))) {
      const part = { zone, ...summarizePart(this.#request, totals) }
      bytes += Buffer.byteLength(JSON.stringify(part))
      if (bytes > MAX_ZONE_BYTES) break
      zones.push(part)
    }
    const omittedZones = this.#omittedZones.size + this.#zones.size - zones.length
    return { zones, ...(omittedZones > 0 && { omittedZones }) }
  }
}

function createTotals(request: StatisticsRequest): Totals {
  return {
    nodes: 0,
    rows: 0,
    groups: Array.from({ length: countGroups(request) }, () => addColumns(request, [])),
  }
}

function addNode(request: StatisticsRequest, { nodes, rows, groups }: Totals, node: NodeCounts): Totals {
  return {
    nodes: nodes + 1,
    rows: rows + node.rows,
    groups: groups.map((columns, group) => addColumns(request, [columns, node.groups[group]])),
  }
}

function summarizePart(request: StatisticsRequest, { nodes, rows, groups }: Totals): PartResult {
  const { groupBy } = request
  const total = addColumns(request, groups)
  const suppressedRows = rows - countRows(total[0])
  const columns = describeColumns(request, total)
  const hidden = columns.map(({ suppressed = 0, withheldFromMean = 0 }) =>
    Math.max(suppressed, withheldFromMean),
  )
  const suppressedShare = rows === 0 ? 0 : (suppressedRows + sum(hidden) / columns.length) / rows
  const part = { nodes, rows, suppressedRows, suppressedShare, columns }
  if (!groupBy) return part
  const described = groups.map((counts, group) => {
    const category = groupBy.categories[group]
    const name = category === undefined ? {} : { category }
    return { ...name, rows: countRows(counts[0]), columns: describeColumns(request, counts) }
  })
  return { ...part, groups: described.filter((group) => 'category' in group || group.rows > 0) }
}

function addColumns(
  { columns }: StatisticsRequest,
  parts: readonly (readonly ColumnCounts[] | undefined)[],
): ColumnCounts[] {
  return columns.map((column, index) =>
    parts.flatMap((part) => part?.[index] ?? []).reduce(addCounts, createEmptyCounts(column)),
  )
}

function describeColumns(
  { columns, quantiles }: StatisticsRequest,
  counts: readonly ColumnCounts[],
): ColumnResult[] {
  return columns.map((column, index) =>
    describeColumn(column, counts[index] ?? createEmptyCounts(column), quantiles),
  )
}
