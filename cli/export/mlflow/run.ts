// Describes a CampaignRecord as an MLflow run. Pure. A point's value never changes once its round has finished, because
// MLflow only appends to a metric.
import { hash } from 'node:crypto'
import { toCoverageCells } from '#crds/common/coverage.ts'
import type { CampaignRecordSpec } from '#crds/campaign-record/campaign-record.ts'
import { omit, toColumns } from '#crds/round-summary/rules.ts'
import type { RecordedRound } from '#crds/round-summary/stored.ts'
import { getKnownSamples } from '#crds/round-summary/summary.ts'
import type { CampaignSource } from '#insights/campaign-source.ts'
import { toEffectiveSpec } from '#insights/effective-spec.ts'
import type { Entry, Point, RunStatus } from './api.ts'
import { Limits } from './limits.ts'

/** Increment when the names or the meaning of exported values change. */
const FORMAT_VERSION = 1
const STATUSES = { Running: 'RUNNING', Completed: 'FINISHED', Failed: 'FAILED', Deleted: 'KILLED' } as const
/** A declared metric must begin with a letter, so it cannot take one of these names. */
const OWN = '_'

type Values = Record<string, number | undefined>

export interface PlannedRun {
  /** Identifies the campaign, also after a restore. Its value is hexadecimal. */
  readonly identity: Entry
  readonly name: string
  readonly startMs: number
  readonly endMs: number | undefined
  readonly status: RunStatus
  readonly params: readonly Entry[]
  readonly tags: readonly Entry[]
  readonly points: readonly Point[]
  /** The number of finished rounds. */
  readonly rounds: number
}

/** What a kept run has beside its record. */
export type LocalDetails = Pick<CampaignSource, 'run' | 'verdict'>

export function planRun(
  namespace: string,
  record: CampaignRecordSpec,
  local: LocalDetails = {},
): { run: PlannedRun; limits: Limits } {
  const { campaign, outcome, startedAt, endedAt, roundCounts } = record
  const { suspend: _state, ...settings } = campaign.spec
  const limits = new Limits()
  const toEntry = ([key, value]: [string, string]): Entry => ({
    key: limits.fitKey(key),
    value: limits.fitValue(key, value),
  })
  const params = flatten(toEffectiveSpec(settings), '').map(toEntry)
  const points = listPoints(record, local).map((point) => ({ ...point, key: limits.fitKey(point.key) }))
  const renamed = limits.renamed.size > 0 ? JSON.stringify(Object.fromEntries(limits.renamed)) : undefined
  const truncated = limits.truncated.length > 0 ? limits.truncated : undefined
  const run = {
    identity: { key: 'tributary.id', value: hash('sha256', `${namespace}/${campaign.name}/${campaign.uid}`) },
    name: campaign.name,
    startMs: toMs(startedAt),
    endMs: endedAt === undefined ? undefined : toMs(endedAt),
    status: STATUSES[outcome],
    params,
    tags: flatten(
      { tributary: { ...describeTags(namespace, record), ...describeLocal(local), renamed, truncated } },
      '',
    ).map(toEntry),
    points,
    rounds: roundCounts.finished,
  }
  return { run, limits }
}

/** MLflow rejects a negative time. */
const toMs = (time: string): number => Math.max(0, Date.parse(time))

/** Names each field by its path. A list is one value, in JSON. */
function flatten(value: unknown, path: string): [string, string][] {
  if (value === undefined) return []
  const isObject = typeof value === 'object' && value !== null && !Array.isArray(value)
  const fields = isObject ? Object.entries(value) : []
  if (fields.length > 0)
    return fields.flatMap(([name, child]) => flatten(child, path ? `${path}.${name}` : name))
  return path === '' ? [] : [[path, typeof value === 'string' ? value : JSON.stringify(value)]]
}

function describeTags(namespace: string, record: CampaignRecordSpec): object {
  const { name, uid, task, model, copyOf, omittedFields } = record.campaign
  const { outcome, reason, baseVersion, modelVersion, publishedRound, baseline, best, roundCounts } = record
  const { evaluators } = record
  return {
    formatVersion: FORMAT_VERSION,
    namespace,
    campaign: name,
    uid,
    task,
    model,
    copyOf,
    omittedFields,
    outcome,
    reason,
    baseVersion,
    modelVersion,
    publishedRound,
    rounds: { finished: roundCounts.finished, thinned: roundCounts.thinned, missing: roundCounts.missing },
    best: best && { round: best.round, metric: best.metricName, chosenBy: best.chosenBy },
    evaluators: evaluators && {
      round: evaluators.round,
      choseRound: evaluators.choseRound,
      improved: evaluators.improved,
    },
    baseline: baseline?.type,
    partialTotals: record.rounds.at(-1)?.partialTotals,
  }
}

function describeLocal({ run, verdict }: LocalDetails): object {
  return {
    run: run && { number: run.number, command: run.command, notice: run.notice },
    verdict: verdict && { metric: verdict.metric, scoredOn: verdict.scoredOn },
  }
}

/** Only the overall scores, because an export names no node. */
function listVerdict({ verdict }: LocalDetails): Values {
  const { baseline, start, alone, federated, overAlone } = verdict?.overall ?? {}
  const { own } = { ...verdict }
  const onOwnData = { ownAlone: own?.alone, ownFederated: own?.federated, ownMargin: own?.overAlone?.margin }
  const scores = { baseline, start, alone, federated, margin: overAlone?.margin, ...onOwnData }
  return Object.fromEntries(Object.entries(scores).map(([name, value]) => [`${OWN}verdict/${name}`, value]))
}

function listPoints(record: CampaignRecordSpec, local: LocalDetails): Point[] {
  const { initial, rounds, startedAt, endedAt = startedAt, roundCounts } = record
  return [
    ...toPoints(initial?.metrics ?? {}, 0, startedAt),
    ...rounds.flatMap((round) => toPoints(listRoundValues(round), round.round, round.completedAt)),
    // These change until the campaign ends.
    ...(record.outcome === 'Running'
      ? []
      : toPoints({ ...listResults(record), ...listVerdict(local) }, roundCounts.finished, endedAt)),
  ]
}

function toPoints(values: Values, step: number, time: string): Point[] {
  const timestamp = toMs(time)
  return Object.entries(values).flatMap(([key, value]) =>
    value === undefined ? [] : { key, value, step, timestamp },
  )
}

function listRoundValues(round: RecordedRound): Values {
  const { metrics, attempts = 1, late, spread = [] } = round
  return toColumns<RecordedRound, number | undefined>(round, {
    metrics,
    trainingLoss: '_round/trainingLoss',
    metricError: '_round/metricError',
    updates: '_round/updates',
    wanted: '_round/wanted',
    samples: { '_round/samples': getKnownSamples(round) },
    evaluations: '_round/evaluations',
    coverage: prefix('round', toCoverageCells(round.coverage)),
    evaluators: listScores(round.evaluators),
    attempts: { '_round/attempts': attempts },
    late: { '_round/lateCounted': late?.counted ?? 0, '_round/lateDropped': late?.dropped ?? 0 },
    bytesUp: '_round/bytesUp',
    bytesDown: '_round/bytesDown',
    totalBytesUp: '_total/bytesUp',
    totalBytesDown: '_total/bytesDown',
    totalSeconds: '_total/seconds',
    spread: Object.assign(
      {},
      ...spread.map(({ metric, ...values }) => prefix(`nodes/${metric}`, values)),
    ) as Values,
    ...omit('These are the step and the time of every point.', 'round', 'completedAt'),
    ...omit('A point has only one time.', 'startedAt'),
    ...omit("The run has the last round's value as a tag.", 'partialTotals'),
    ...omit('The run has no metric for it yet.', 'clipping'),
  })
}

function listScores(scores: RecordedRound['evaluators']): Values {
  if (!scores) return {}
  const { metrics, nodes, expected, samples, partial = false } = scores
  const counts = { _nodes: nodes, _expected: expected, _samples: samples, _partial: Number(partial) }
  return prefix('evaluators', { ...metrics, ...counts })
}

function listResults({ best, baseline, statistics, rounds, evaluators }: CampaignRecordSpec): Values {
  const inBest = { ...rounds.find(({ round }) => round === best?.round) }
  const bestError = best?.metricError ?? inBest.metricError
  const { nodes, rows, suppressedRows, columns = [] } = { ...statistics }
  return Object.assign(
    prefix('best', { ...best?.metrics, [`${OWN}metricError`]: bestError }),
    prefix('best', {
      [`${OWN}coveredNodes`]: best?.coverage?.nodes,
      [`${OWN}eligibleNodes`]: best?.coverage?.eligible,
    }),
    prefix('best/_evaluators', { ...inBest.evaluators?.metrics }),
    prefix('evaluators/_base', { ...evaluators?.base }),
    prefix('baseline', baseline?.metrics ?? {}),
    prefix('statistics', { nodes, rows, suppressedRows }),
    ...columns.map(({ name, count, missing, mean, deviation }) =>
      prefix(`columns/${name}`, { count, missing, mean, deviation }),
    ),
  ) as Values
}

function prefix(group: string, values: Values): Values {
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [`${OWN}${group}/${name}`, value]))
}
