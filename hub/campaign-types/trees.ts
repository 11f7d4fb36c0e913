// Boosted trees: the hub adds the nodes' histograms, and chooses the splits.
import { readFile } from 'node:fs/promises'
import { sumIntegers } from '#federation/coordinator/merging/integer-sum.ts'
import { findNewestResults } from '#federation/coordinator/summary/finished-rounds.ts'
import { readTreeDescriptor } from '#federation/trees/descriptor.ts'
import { decodeForest, encodeForest } from '#federation/trees/forest.ts'
import { growForest } from '#federation/trees/grow.ts'
import { getLayout } from '#federation/trees/layout.ts'
import { rankRound } from '../campaigns/results/ranking.ts'
import { resolveConfiguration } from '../campaigns/survey-phase.ts'
import { BUILTIN_TRAINING } from './builtin.ts'
import type { HubType } from './hub-type.ts'

export const TREE_TRAINING: HubType = {
  getSettings: (plan, { unlearnt: data = '' }, surveyed) => ({
    configuration: resolveConfiguration({ plan }, surveyed),
    trees: plan.training.local.trees,
    ...(surveyed && {
      survey: {
        data,
        columns: surveyed.columns,
        labels: surveyed.labels?.columns,
        classes: surveyed.classes,
      },
    }),
  }),
  async merge(campaign, round, { blobs }) {
    const { trees: shape } = await readTreeDescriptor(
      blobs.path(campaign.start?.graphs.manifest.digest ?? ''),
    )
    const forest = decodeForest(shape, await readFile(blobs.path(round.attempt.base.digest)))
    const next = growForest(shape, forest, await sumIntegers(campaign, round))
    const parameters = await blobs.put(encodeForest(next))
    return { parameters, state: {}, deltas: [], nextSumLength: getLayout(shape, next).length }
  },
  async summarize(campaign, round) {
    const summaries = await BUILTIN_TRAINING.summarize(campaign, round)
    const { bestBy: metric = 'loss' } = campaign.plan
    const ranking = rankRound(findNewestResults(campaign)?.ranking, {
      number: round.number,
      metric,
      value: summaries.summary.metrics[metric],
      evaluations: [...round.evaluations.values()],
    })
    return { ...summaries, ranking }
  },
  isClassification: BUILTIN_TRAINING.isClassification,
}
