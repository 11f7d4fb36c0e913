// What 0.6.0 stores about rare classes: the measured class weights, and the false alarms in a kept verdict.
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type * as Finished from '#federation/coordinator/summary/finished-rounds.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import type * as Settings from '#federation/metrics/settings.ts'
import type * as Wire from '#federation/wire/generated/tributary.ts'
import type { FederationVerdict } from '#insights/verdict/verdict.ts'

import type { Formats } from '../format.ts'
import { createCampaign, createRound, loadCampaign, loadRound } from './campaign.ts'
import { LINEAR } from './graphs.ts'
import { buildCampaignRecord, parseSpec, ROUND, STATUS } from './history.ts'
import { SCORES, VERDICT } from './kept-run.ts'
import { loadDescription } from './model-inputs.ts'
import { loadRuns } from './scores.ts'
import { METRICS } from './values.ts'

const CLASS_WEIGHTS = [0.5, 12.25]
const EVALUATION: Settings.EvaluationSettings = { minimumSamples: 1, also: ['auc'], storesClassWeights: true }

const OWN = { ...SCORES, federated: 0.8 }
const RARE_CLASS: FederationVerdict = {
  ...VERDICT,
  own: OWN,
  alarms: { name: 'jammed', cases: 4, alarms: 6, found: 3 },
  heldOut: { share: 0.2, isNewest: true, canRefit: true },
  seeds: {
    count: 3,
    failed: 1,
    overall: SCORES,
    own: OWN,
    nodes: [],
    spread: { alone: 0.02, federated: 0.01 },
  },
}

export const CLASS_WEIGHT_FORMATS: Formats = {
  'the plan of a campaign that stores class weights': {
    write: async (load, folder) => {
      const { training } = campaignPlan()
      const local = training?.local && { ...training.local, evaluation: JSON.stringify(EVALUATION) }
      await createCampaign(load, folder, { training: training && { ...training, local } })
    },
    read: async (load, folder) => {
      const { readEvaluationSettings } = await load<typeof Settings>(
        'libraries/federation/metrics/settings.ts',
      )
      return readEvaluationSettings((await loadCampaign(load, folder)).plan.training.local.evaluation)
    },
  },
  "a round's measured class weights": {
    write: async (load, folder) => {
      const { EvaluationDetails } = await load<typeof Wire>(
        'libraries/federation/wire/generated/tributary.ts',
      )
      const measured = EvaluationDetails.fromPartial({ nodes: 2, classWeights: CLASS_WEIGHTS })
      const details = Buffer.from(EvaluationDetails.encode(measured).finish()).toString('base64')
      const summary = { evaluations: 2, metrics: METRICS, details }
      const results = { summary, outliers: { nodes: [], peaks: {} } }
      await (await createRound(load, folder)).save('closed', { closedMs: 8000, results })
    },
    read: async (load, folder) => {
      const { decodeDetails } = await load<typeof Finished>(
        'libraries/federation/coordinator/summary/finished-rounds.ts',
      )
      const summary = (await loadRound(load, folder)).closed?.results?.summary
      return summary && decodeDetails(summary)?.classWeights
    },
  },
  'tributary.data with class weights': {
    write: async (load, folder) => {
      const weights = { classWeights: CLASS_WEIGHTS, trainingWeights: [0.5, 10], roughWeights: true }
      const description = { classes: ['free', 'jammed'], ...weights }
      await writeFile(
        join(folder, 'model.onnx'),
        (await loadDescription(load)).withDescription(LINEAR, description),
      )
    },
    read: async (load, folder) =>
      (await loadDescription(load)).descriptionIn(await readFile(join(folder, 'model.onnx'))),
  },
  "kept runs with the nodes' own scores, false alarms and the held-out share": {
    write: async (load, folder) => {
      const spec = await parseSpec(load)
      const record = await buildCampaignRecord(load, { spec, status: STATUS, rounds: [ROUND] })
      const campaign = { namespace: 'city', record, verdict: RARE_CLASS, findings: [] }
      await (await loadRuns(load)).saveRun(folder, { command: 'simulate', campaigns: [campaign] })
    },
    read: async (load, folder) => await (await loadRuns(load)).readRuns(folder),
  },
}
