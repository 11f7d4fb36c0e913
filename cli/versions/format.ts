// Formats a lineage as a table.
import { appendCoverage } from '#crds/common/coverage.ts'
import { formatWithError } from '#crds/common/with-error.ts'
import { describeGuarantee, describeUnprotected } from '#crds/edge-model/privacy-text.ts'
import type { VersionSummary } from '#federation/wire/subresources.ts'
import { formatVerdictLine } from '#training/tflite/quantized/verdict.ts'
import { sanitize } from '#insights/sanitize.ts'
import { alignColumns } from '../output/table.ts'

const NONE = '-'
const MAX_METRICS = 3

export function formatVersions(items: readonly VersionSummary[], isWide: boolean): string {
  const hasPrivacy = items.some(({ privacy }) => privacy)
  const header = [
    'VERSION',
    'STATE',
    'NODES',
    'PARENT',
    'ORIGIN',
    'METRICS',
    ...(hasPrivacy ? ['GUARANTEE'] : []),
  ]
  const rows = items.map((item) => {
    const { version, states, nodes, created, digest, formats = [] } = item
    const cells = [`v${version}`, states.join(), String(nodes.count), formatParent(item), formatOrigin(item)]
    const wide = [
      created.replace(/\.\d+Z$/, 'Z'),
      formats.join(),
      digest,
      formatList(nodes.names, nodes.count),
    ]
    const guarantee = hasPrivacy ? [formatPrivacy(item)] : []
    return [...cells, formatMetrics(item, isWide), ...guarantee, ...(isWide ? wide : [])].map(
      (cell) => cell || NONE,
    )
  })
  const table = alignColumns([
    isWide ? [...header, 'CREATED', 'FORMATS', 'DIGEST', 'NODE NAMES'] : header,
    ...rows,
  ])
  const warnings = items.flatMap(({ version, warning, privacy, states, nodes }) => {
    const isInUse = nodes.count > 0 || states.includes('Stable') || states.includes('RollingOut')
    const texts = isInUse ? [warning, describeUnprotected(privacy)] : []
    return texts.flatMap((text) => (text ? `warning: v${version}: ${text}` : []))
  })
  const forms = items.flatMap(({ version, quantization, nodes }, index) =>
    quantization && (isWide || index === 0 || nodes.count > 0)
      ? formatVerdictLine(quantization, `v${version}`)
      : [],
  )
  return [table, ...warnings, ...forms.map(sanitize)].join('\n')
}

function formatParent({ parent }: VersionSummary): string {
  if (!parent) return ''
  return parent.version === undefined ? parent.digest.slice(0, 'sha256:'.length + 12) : `v${parent.version}`
}

function formatOrigin({ origin }: VersionSummary): string {
  if (!origin) return ''
  const { type, uri, campaign, round } = origin
  const training = round === undefined ? undefined : `${campaign ?? '(deleted campaign)'}, round ${round}`
  return [type, uri ?? training ?? []].flat().join(' ')
}

function formatMetrics({ metrics = {}, coverage, privacy }: VersionSummary, isWide: boolean): string {
  const error = privacy?.metricError
  const format = (value: number) =>
    error === undefined ? Number(value.toPrecision(4)) : formatWithError(value, error)
  const all = Object.entries(metrics).map(([name, value]) => `${name}=${format(value ?? NaN)}`)
  return appendCoverage(formatList(isWide ? all : all.slice(0, MAX_METRICS), all.length), coverage)
}

function formatPrivacy({ privacy }: VersionSummary): string {
  if (!privacy) return ''
  const text = privacy.guarantees.map(describeGuarantee).join('; ')
  return privacy.unprotected ? `incomplete (${text})` : text
}

function formatList(shown: readonly string[], total: number): string {
  return shown.join() + (total > shown.length ? ` +${total - shown.length} more` : '')
}
