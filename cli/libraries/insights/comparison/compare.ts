// Compares campaigns: their curves, their results and the settings that differ. Pure.
import { shortenUid } from '#crds/campaign-record/identity.ts'
import { RECORD_FORMAT_VERSION } from '#crds/campaign-record/limits.ts'
import { getMetricDirection } from '#crds/federated-round/metric-direction.ts'
import { getRounds, getCampaignType } from '#crds/federated-round/spec-access.ts'
import {
  type CampaignIdentity,
  type CampaignSource,
  formatReference,
  getFinalPhase,
  identifyCampaign,
} from '../campaign-source.ts'
import { buildCurve, type Curve, getStartTime } from '../curve.ts'
import { getRoundMetric, isEvaluatorMetric, listRoundMetrics, toPlainMetric } from '../evaluators.ts'
import { summarizeCampaign, summarizeEvaluators } from '../verdict/from-campaign.ts'
import type { ComparedCampaign, ComparedMetric, Comparison, MetricSummary } from './comparison.ts'
import { listNotes } from './notes.ts'
import { type ComparableSpec, getComparableSpec, listDifferingSettings } from './settings.ts'

export function compareCampaigns(sources: readonly CampaignSource[]): Comparison {
  const identities = sources.map(identifyCampaign)
  const specs = sources.map(getComparableSpec)
  const campaigns = sources.map((source, index) =>
    describeCampaign(source, specs[index]?.spec ?? {}, identities),
  )
  const metrics = listMetricNames(sources, campaigns).map((name) => compareMetric(name, campaigns, specs))
  const settings = listDifferingSettings(specs)
  const newer = campaigns
    .filter((_, index) => (sources[index]?.record?.spec.formatVersion ?? 0) > RECORD_FORMAT_VERSION)
    .map(
      ({ label }) =>
        `A newer release wrote the record of ${label}, which may be misread: upgrade the command.`,
    )
  const notices = sources.flatMap((source) =>
    source.run?.notice ? `${formatReference(source)}: ${source.run.notice}.` : [],
  )
  const notes = [...newer, ...notices, ...listNotes(campaigns, metrics, specs)]
  return { formatVersion: 1, campaigns, metrics, settings, notes }
}

function describeCampaign(
  source: CampaignSource,
  spec: ComparableSpec['spec'],
  all: readonly CampaignIdentity[],
): ComparedCampaign {
  const identity = identifyCampaign(source)
  const { namespace, name, uid } = identity
  const curve = buildCurve(source)
  const state = describeState(source)
  return {
    label: toLabel(source, all),
    namespace,
    name,
    uid,
    deleted: !source.campaign && !source.run,
    command: source.run?.command,
    task: getCampaignType(spec).task,
    ...state,
    publishedRound: state.phase === 'Completed' ? findEarlierResult(source, curve) : undefined,
    ...(spec.evaluators && describeChoice(source, spec.evaluators)),
    model: spec.modelRef?.name,
    startedAt: getStartTime(source),
    plannedRounds: getRounds(spec),
    seconds: curve.points.at(-1)?.seconds,
    bytes: curve.points.findLast(({ totalBytes }) => totalBytes !== undefined)?.totalBytes,
    curve,
    verdict: source.verdict ?? summarizeCampaign(source),
    confusion: findConfusion(source),
  }
}

function describeChoice(
  source: CampaignSource,
  { chooseRound }: { chooseRound?: boolean | undefined },
): Pick<ComparedCampaign, 'best' | 'withheld'> {
  const { round } = { ...(source.campaign?.status?.best ?? source.record?.spec.best) }
  const { gate = 'Approved' } = { ...summarizeEvaluators(source).evaluators }
  return { best: { round, chosenBy: chooseRound ? 'Evaluators' : 'HeldOut' }, withheld: gate !== 'Approved' }
}

/** The same matrix as on the campaign's page. A record keeps only that of the best round. */
function findConfusion({ campaign, record }: CampaignSource): ComparedCampaign['confusion'] {
  const found = campaign?.status?.evaluation ?? record?.spec.best
  return found?.confusion && { round: found.round, coverage: found.coverage, rows: found.confusion }
}

function describeState(
  source: CampaignSource,
): Pick<ComparedCampaign, 'phase' | 'baseVersion' | 'modelVersion' | 'baseline'> {
  const { campaign, record } = source
  const { phase, baseVersion, modelVersion, evaluation } = campaign?.status ?? {}
  return {
    phase: campaign ? (phase ?? 'Pending') : getFinalPhase(source),
    baseVersion: baseVersion ?? record?.spec.baseVersion,
    modelVersion: modelVersion ?? record?.spec.modelVersion,
    baseline: evaluation?.baseline ?? record?.spec.baseline,
  }
}

function findEarlierResult(source: CampaignSource, { rounds }: Curve): number | undefined {
  const { publishedRound = rounds } = source.campaign?.status ?? source.record?.spec ?? {}
  return publishedRound < rounds ? publishedRound : undefined
}

function toLabel(source: CampaignSource, all: readonly CampaignIdentity[]): string {
  const { namespace, name, uid } = identifyCampaign(source)
  const prefix = all.some((other) => other.namespace !== namespace) ? `${namespace}/` : ''
  if (source.run) return prefix + formatReference(source)
  const namesakes = all.filter((other) => other.namespace === namespace && other.name === name)
  const isShortUnique = namesakes.filter((other) => shortenUid(other.uid) === shortenUid(uid)).length === 1
  return `${prefix}${name}${namesakes.length > 1 ? `@${isShortUnique ? shortenUid(uid) : uid}` : ''}`
}

/** Metrics that more campaigns have come first, and among those the ones that the METRIC column shows. */
function listMetricNames(
  sources: readonly CampaignSource[],
  campaigns: readonly ComparedCampaign[],
): string[] {
  const shown = new Set(
    sources.map(({ campaign, record }) => campaign?.status?.metricName ?? record?.spec.metricName),
  )
  const names = campaigns.flatMap(({ curve }) => [...new Set(curve.points.flatMap(listRoundMetrics))])
  return [...Map.groupBy(names.sort(), (name) => name)]
    .sort(
      ([a, withA], [b, withB]) =>
        withB.length - withA.length ||
        Number(shown.has(b)) - Number(shown.has(a)) ||
        Number(isEvaluatorMetric(a)) - Number(isEvaluatorMetric(b)),
    )
    .map(([name]) => name)
}

function compareMetric(
  name: string,
  campaigns: readonly ComparedCampaign[],
  specs: readonly ComparableSpec[],
): ComparedMetric {
  const directions = specs.map(({ spec }) => getMetricDirection(spec, toPlainMetric(name)))
  const [better, other] = new Set(directions.filter((direction) => direction !== undefined))
  const values = campaigns.map((campaign, index) => summarize(campaign, name, directions[index]))
  return { name, better: other === undefined ? better : undefined, values }
}

function summarize(
  { curve: { points, heldOutChangedIn }, publishedRound, best }: ComparedCampaign,
  name: string,
  better: ComparedMetric['better'],
): MetricSummary | null {
  const known = points.flatMap((point) => {
    const value = getRoundMetric(point, name)
    return value === undefined ? [] : { round: point.round, value }
  })
  const last = known.at(-1)
  if (last === undefined) return null
  const sign = better === 'Higher' ? 1 : -1
  return {
    last: last.value,
    lastRound: last.round === points.at(-1)?.round ? undefined : last.round,
    published: known.find(({ round }) => round === publishedRound),
    best: best
      ? known.find(({ round }) => round === best.round)
      : better && heldOutChangedIn === undefined
        ? known.reduce((a, b) => (sign * b.value > sign * a.value ? b : a))
        : undefined,
  }
}
