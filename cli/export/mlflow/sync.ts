// Brings one MLflow run up to date. It reads what MLflow has and writes only the rest, so repeating it after any failure
// adds nothing twice. The last write is a digest of the content, which lets the next export skip the run.
import { hash } from 'node:crypto'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { Entry, MlflowApi, Point, Run } from './api.ts'
import type { PlannedRun } from './run.ts'

const DIGEST_TAG = 'tributary.digest'
export const CHANGED_PREFIX = 'tributary.changed.'

/** Accumulates over the attempts for one run. */
export class SyncReport {
  result: 'unchanged' | 'created' | 'updated' | 'deleted' | 'ahead' = 'unchanged'
  runId = ''
  points = 0
  /** Parameters whose value differs from the one in MLflow, which is immutable. */
  changedParams: string[] = []
  /** Other runs of this campaign that have content. */
  duplicates: string[] = []
}

export interface SyncTarget {
  readonly api: MlflowApi
  readonly experimentId: string
  readonly report: SyncReport
}

export async function syncRun(target: SyncTarget, planned: PlannedRun): Promise<void> {
  const { api, experimentId, report } = target
  let run = await findRun(target, planned)
  if (!run) {
    report.result = 'created'
    const { name, startMs, identity } = planned
    const created = await api.createRun(experimentId, { name, startMs, tags: [identity] })
    // MLflow has no unique key for runs. Another export, or a request that timed out, may have created one too.
    run = (await findRun(target, planned)) ?? created
  }
  report.runId = run.info.run_id
  const tags = toMap(run.data.tags)
  const digest = hash('sha256', JSON.stringify(planned))
  if (isDeleted(run)) report.result = 'deleted'
  else if (isAhead(tags, planned)) report.result = 'ahead'
  else if (tags.get(DIGEST_TAG) !== digest) {
    if (report.result === 'unchanged') report.result = 'updated'
    await writeRun(target, run, planned)
    await api.logEntries(report.runId, 'tags', [{ key: DIGEST_TAG, value: digest }])
  }
}

/** Of several runs, every export picks the same one, and deletes those that nothing was written to. */
async function findRun(
  { api, experimentId, report }: SyncTarget,
  planned: PlannedRun,
): Promise<Run | undefined> {
  const rank = (run: Run): string => [isDeleted(run), isEmpty(run), run.info.run_id].join()
  const runs = await api.findRuns(experimentId, planned.identity)
  const [chosen, ...others] = runs.sort((a, b) => (rank(a) < rank(b) ? -1 : 1))
  const duplicates = others.filter((run) => !isDeleted(run))
  for (const { info } of duplicates.filter(isEmpty)) await api.deleteRun(info.run_id)
  report.duplicates = duplicates.filter((run) => !isEmpty(run)).map(({ info }) => info.run_id)
  return chosen
}

/** A record from a backup must not reopen or shorten a run. It may end one that would otherwise run forever. */
function isAhead(tags: Values, { status, rounds }: PlannedRun): boolean {
  const hasEnded = (tags.get('tributary.outcome') ?? 'Running') !== 'Running'
  const hasMoreRounds = Number(tags.get('tributary.rounds.finished')) > rounds
  return status === 'RUNNING' ? hasEnded || hasMoreRounds : hasEnded && hasMoreRounds
}

const isDeleted = ({ info }: Run): boolean => info.lifecycle_stage === 'deleted'
const isEmpty = ({ data }: Run): boolean => data.params.length + data.metrics.length === 0
const toMap = (entries: readonly Entry[]) => new Map(entries.map(({ key, value }) => [key, value]))

async function writeRun({ api, report }: SyncTarget, run: Run, planned: PlannedRun): Promise<void> {
  const { run_id: runId, status, end_time: endMs } = run.info
  const params = toMap(run.data.params)
  const tags = toMap(run.data.tags)
  await api.logEntries(
    runId,
    'params',
    planned.params.filter(({ key }) => !params.has(key)),
  )
  await api.logPoints(
    runId,
    await findNewPoints(api, run, planned.points),
    (count) => (report.points += count),
  )
  const changes = listChanges(params, toMap(planned.params), tags)
  const changeTags = changes.map(({ key, value }) => ({ key: CHANGED_PREFIX + key, value }))
  await api.logEntries(
    runId,
    'tags',
    [...planned.tags, ...changeTags].filter(({ key, value }) => tags.get(key) !== value),
  )
  report.changedParams = changes.map(({ key }) => key)
  if (status !== planned.status || (planned.endMs ?? endMs) !== endMs)
    await api.setStatus(runId, planned.status, planned.endMs)
}

type Values = ReadonlyMap<string, string>

/** The current value of each field of the spec that has changed at any time. Users may add parameters of their own. */
function listChanges(exported: Values, current: Values, tags: Values): Entry[] {
  return [...exported]
    .filter(([key]) => Object.hasOwn(FederatedRoundSpec.shape, key.split('.')[0] ?? ''))
    .filter(([key, value]) => current.get(key) !== value || tags.has(CHANGED_PREFIX + key))
    .map(([key]) => ({ key, value: current.get(key) ?? '(unset)' }))
}

/** Compares steps, not counts or the last step, because thinning changes which rounds a record has. */
async function findNewPoints(
  api: MlflowApi,
  { info, data }: Run,
  points: readonly Point[],
): Promise<Point[]> {
  const wanted = new Set(points.map(({ key }) => key))
  const steps = new Map<string, Set<number>>()
  for (const { key } of data.metrics)
    if (wanted.has(key)) steps.set(key, await api.listSteps(info.run_id, key))
  return points.filter(({ key, step }) => !steps.get(key)?.has(step))
}
