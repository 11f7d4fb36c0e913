// The figures at the top of the campaign page.
import type { ReactNode } from 'react'
import { appendCoverage } from '#crds/common/coverage.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/status.ts'
import type { CampaignPage } from '#dashboard/api.ts'
import { readMetric } from '#dashboard/display/curves.ts'
import {
  formatBytes,
  formatCount,
  formatDuration,
  formatNoisy,
  formatNumber,
  NONE,
} from '#dashboard/display/format.ts'
import { getTask } from '#federation/campaign-types.ts'
import type { Curve } from '#insights/curve.ts'
import { sum } from '#util/sum.ts'
import { Fraction, Stat, Stats } from '../components/layout.tsx'
import { describeCounts } from '../components/reasons.tsx'
import { getTone } from '../components/state.tsx'
import { Age } from '../components/time.tsx'
import { findEvaluation } from './results.ts'

export function Totals({ page }: { page: CampaignPage }): ReactNode {
  const { row, curve } = page
  const last = curve.points.at(-1)
  const updates = row.updates ?? (last && { received: last.updates, wanted: last.wanted })
  const { hasUpdates, hasMetrics, needsModel } = getTask(row.task)
  const counted = curve.points.findLast(({ totalBytes }) => totalBytes !== undefined)
  const bytes =
    counted && `${counted.partialTotals ? 'At least ' : ''}${formatBytes(counted.totalBytes)} transferred`
  return (
    <Stats>
      {hasUpdates && <Rounds page={page} />}
      <Fraction
        label={hasUpdates ? 'Updates' : 'Nodes that responded'}
        value={updates?.received}
        total={updates?.wanted}
        tone={getTone(row.phase)}
      />
      <Participation page={page} />
      {hasMetrics && <Metric page={page} />}
      {hasUpdates && <Best page={page} />}
      <Stat label="Duration" value={formatDuration(last?.seconds)} note={bytes} />
      {needsModel && <Version page={page} />}
    </Stats>
  )
}

/** A completed campaign shows a plain count, because "7 of 10" after an early stop would look unfinished. */
function Rounds({ page: { row } }: { page: CampaignPage }): ReactNode {
  const { round, rounds, phase } = row
  if (phase !== 'Completed')
    return <Fraction label="Round" value={round} total={rounds} tone={getTone(phase)} />
  const note = round < rounds && `Ended early; the limit was ${formatCount(rounds)}`
  return <Stat label="Rounds" value={formatCount(round)} note={note} />
}

const LOCAL_TIME = { weekday: 'short', hour: 'numeric', minute: '2-digit', timeZoneName: 'short' } as const

function Participation({ page }: { page: CampaignPage }): ReactNode {
  const { excluded, nextStart } = page.campaign?.status ?? {}
  return (
    <>
      {excluded && (
        <Stat
          label="Nodes not asked"
          value={formatCount(sum(Object.values(excluded)))}
          note={describeCounts(excluded)}
        />
      )}
      {nextStart && (
        <Stat
          label="Next round"
          value={<Age time={nextStart} />}
          note={new Date(nextStart).toLocaleString(undefined, LOCAL_TIME)}
        />
      )}
    </>
  )
}

function Metric({ page }: { page: CampaignPage }): ReactNode {
  const { name = 'Metric', value, error, coverage } = page.row.metric ?? {}
  const baseline = readMetric(findEvaluation(page)?.baseline?.metrics, name)
  return (
    <Stat
      label={appendCoverage(name, coverage)}
      value={formatNoisy(value, error)}
      note={baseline !== undefined && `Baseline ${formatNumber(baseline)}`}
    />
  )
}

function Best({ page: { campaign, record, curve } }: { page: CampaignPage }): ReactNode {
  const best = campaign?.status?.best ?? record?.spec.best
  if (curve.heldOutChangedIn !== undefined && !best?.chosenBy)
    return <Stat label="Best round" value={NONE} note="Held-out samples can differ between rounds" />
  return <Stat label="Best round" value={formatCount(best?.round)} note={best && describeBest(best, curve)} />
}

function describeBest(best: NonNullable<FederatedRoundStatus['best']>, { points }: Curve): string {
  const { metricName, metrics, chosenBy, coverage } = best
  const { evaluators, metricError } = { ...points.find(({ round }) => round === best.round) }
  if (chosenBy)
    return `${metricName} ${formatNumber(readMetric(evaluators?.metrics, metricName))} on the evaluators' data`
  const value = formatNoisy(readMetric(metrics, metricName), best.metricError ?? metricError)
  return appendCoverage(`${metricName} ${value}${evaluators ? ' on held-out samples' : ''}`, coverage)
}

function Version({ page: { row, campaign, record } }: { page: CampaignPage }): ReactNode {
  const { baseVersion, publishedRound } = campaign?.status ?? record?.spec ?? {}
  const base = baseVersion ? `v${baseVersion}` : undefined
  if (!getTask(row.task).publishes) return <Stat label="Evaluated version" value={base ?? NONE} />
  const notes = [
    publishedRound && `From round ${formatCount(publishedRound)}`,
    base && `Started from ${base}`,
  ]
  const note = notes.filter(Boolean).join('. ')
  return <Stat label="Published" value={row.modelVersion ?? NONE} note={note} />
}
