// Checks each assignment of the hub against the approved campaign, and replaces the hub's graphs with the site's own.
import { copyFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Work, type GraphWork, usesModel } from '#edge-agent/trainer/participant/assignments.ts'
import { SETTINGS_FIELDS, getPlanType } from '#federation/campaign-types.ts'
import { sleep, raceAbort } from '#util/sleep.ts'
import type { ExecuteWork } from '#edge-agent/trainer/participant/participant.ts'
import { createStrategy } from '#federation/aggregation/create-strategy.ts'
import { parseStrategy } from '#federation/coordinator/plan/plan.ts'
import { getStatisticsRequest } from '#federation/coordinator/plan/task.ts'
import { digestValue } from '#federation/sites/documents.ts'
import { blobFile } from '#federation/wire/blob-files.ts'
import type { LocalTraining } from '#federation/wire/generated/tributary.ts'
import { listGraphBlobs, toCompiledGraphs } from '#federation/wire/graphs.ts'
import { TrainingFailure, requireField } from '#federation/wire/training-failures.ts'
import { getFileSize } from '#util/files/records.ts'
import type { Activity } from '../policy.ts'
import { Refusal } from '../refusal.ts'
import type { Proposal } from '../review/proposal.ts'
import type { SitePaths } from '../state.ts'
import type { TrainingJob } from './jobs.ts'
import { AnsweredRounds } from './rounds.ts'

/** After an edit of the campaign, the hub may be ahead of the site, which then replaces this process. */
const CATCH_UP_MS = 3_000
const FIXED = ['epochs', 'seed', 'holdoutFraction', 'holdoutSplit', 'evaluation', ...SETTINGS_FIELDS] as const

export function guardSiteWork(job: TrainingJob, paths: SitePaths, execute: ExecuteWork): ExecuteWork {
  return async (work, key, signal) => {
    const own = await admit(job, paths, work, signal).catch((error: unknown) => {
      if (!(error instanceof Refusal)) throw error
      throw new TrainingFailure('AssignmentRejected', `the site has not approved this: ${error.message}`)
    })
    const { plan } = job.proposal
    const run = () => execute(own, key, signal)
    if (usesModel(work) && getPlanType(plan).hasUpdates) return await run()
    return await new AnsweredRounds(paths, plan.uid).answerOnce(digestSettings(job.proposal), run)
  }
}

async function admit(
  { proposal, graphs }: TrainingJob,
  paths: SitePaths,
  work: Work,
  signal: AbortSignal,
): Promise<Work> {
  try {
    checkAgainstProposal(work, proposal)
  } catch (error) {
    await sleep(CATCH_UP_MS, signal)
    throw error
  }
  if (!usesModel(work)) return work
  // The survey has just ended. The site replaces this process once it has compiled the scaled model.
  if (!graphs) return await raceAbort(new Promise<never>(() => undefined), signal)
  const base = isBase(work) ? graphs.base : undefined
  const { graphs: own, dir } = base ?? { graphs: graphs.own, dir: graphs.dir }
  if (!base && digestValue(listGraphBlobs(work.value.graphs)) !== graphs.announced)
    throw new Refusal('the hub sent other graphs than it had announced')
  const { uid } = proposal.plan
  const { round, training } = work.value
  const question = {
    round,
    input: digestInput(work),
    learningRate: training?.learningRate ?? 0,
    settings: digestSettings(proposal),
    source: graphs.source,
  }
  await new AnsweredRounds(paths, uid).add(isBase(work) ? 'base' : work.kind, question)
  // The trainer downloads only the blobs that it lacks.
  for (const blob of Object.values(own)) {
    const target = blobFile(join(paths.campaigns, uid, 'blobs'), blob)
    if ((await getFileSize(target)) !== blob.size) await copyFile(blobFile(dir, blob), target)
  }
  // The site has not compiled or approved what `base` and `published` name.
  const value = { ...work.value, graphs: toCompiledGraphs(own), base: undefined, published: undefined }
  return {
    ...work,
    value: { ...value, training: training && restrictChecks(training, proposal) },
  } as GraphWork
}

/** With limits, the hub could choose which rows count. With a digest, it could guess names that the site withholds. */
export function restrictChecks(
  { checks, ...training }: LocalTraining,
  { sendsColumns }: Pick<Proposal, 'sendsColumns'>,
): LocalTraining {
  return { ...training, ...(checks && sendsColumns && { checks: { ...checks, limits: [] } }) }
}

const isBase = (work: Work): boolean => work.value.round === 0

const digestSettings = ({ dataset, data, rounds, plan }: Proposal): string =>
  digestValue([dataset, data, rounds, plan.training, plan.task])

const digestInput = (work: GraphWork): string =>
  digestValue([work.value.parameters?.digest, work.kind === 'train' && work.value.serverControl?.digest])

function expectSame(what: string, assigned: unknown, approved: unknown): void {
  if (assigned !== approved) throw new Refusal(`${what} differs from the campaign's`)
}

function expectAtMost(what: string, assigned = 0, approved = 0): void {
  if (!(assigned <= approved))
    throw new Refusal(`${what} is ${assigned}, but the campaign has at most ${approved}`)
}

const NEEDS: Record<Work['kind'], Activity[]> = {
  train: ['Training'],
  evaluate: ['Training', 'Evaluation'],
  survey: ['Survey'],
  statistics: ['Statistics'],
}

export function checkAgainstProposal(work: Work, { plan, rounds, activities, isEvaluator }: Proposal): void {
  if (isBase(work) && !isEvaluator) throw new Refusal('only an evaluator has a round 0')
  if (!NEEDS[work.kind].some((activity) => activities.includes(activity)))
    throw new Refusal(`the campaign has no work of the kind ${work.kind}`)
  expectAtMost('the round', work.value.round, rounds)
  if (work.kind === 'statistics') {
    expectSame('the request', work.value.request, getStatisticsRequest(plan))
    return
  }
  const training = requireField(work.value.training, 'training')
  const { local, survey, transfer } = plan.training
  // The built-in engine scores the base version of trees.
  const approved = isBase(work) ? { ...local, trees: undefined } : local
  for (const field of FIXED) expectSame(field, training[field], approved[field])
  // A schedule only lowers the rate, apart from rounding.
  expectAtMost(
    'the learning rate',
    Math.fround(Math.abs(training.learningRate)),
    Math.fround(local.learningRate),
  )
  if (work.kind === 'train') {
    expectSame('transfer', work.value.transfer, transfer)
    expectSame(
      'measureInitialLoss',
      work.value.measureInitialLoss,
      createStrategy(parseStrategy(plan.training)).needsInitialLoss,
    )
  } else if (work.kind === 'survey') {
    expectSame('minSamples', work.value.minimumSamples, survey?.minimumSamples)
    for (const field of ['columns', 'labels'] as const)
      expectAtMost(`the number of ${field}`, work.value[field], survey?.[field])
  }
}
