// Records how a release handles a model: admission by the hub, a prediction and one training round.
import { createHash } from 'node:crypto'

import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import {
  type CampaignPlan,
  type CampaignState,
  type ModelState,
  ModelState_Phase,
  RoundState_Phase,
} from '#federation/wire/generated/tributary.ts'

import { nodePod } from '../../testing/campaign.ts'
import type { Site } from '../../testing/site.ts'
import type { ModelCase } from '../corpus/cases.ts'
import { type Outcome, accepted, rejected } from '../outcome.ts'
import { observeRequest } from './requests.ts'

/** A hub and an agent of one release. */
export interface Installation {
  readonly site: Site
  readonly sources: string
  /** The agent's HTTP port. */
  readonly port: number
}

interface Metadata {
  readonly inputs: readonly { name: string; datatype: string; shape: number[] }[]
}
type Training = NonNullable<ModelCase['training']>

const ROWS = 80

export async function observeModel(
  { site, port }: Installation,
  testCase: ModelCase,
  name: string,
): Promise<Outcome> {
  const uid = deriveUid(`model ${name}`)
  const storageUri = site.addModel(name, testCase.onnx)
  const data = testCase.data ? JSON.stringify(testCase.data) : ''
  await site.applyModel(undefined, { uid, name, storageUri, data })
  let failure: string | undefined
  await site.until(async () => {
    const state = await site.operator.getModel(uid)
    failure = getModelFailure(state)
    return failure !== undefined || state.agents.some(({ version }) => version === 1)
  }, `model ${name} to be served or rejected`)
  if (failure !== undefined) return rejected(failure)

  const metadata = await observeRequest(port, { path: `/v2/models/${name}` })
  if (!metadata.accepted) return metadata
  const body = JSON.stringify({ inputs: makeInputs(metadata.result as Metadata, testCase.batch ?? 2) })
  const prediction = await observeRequest(port, { path: `/v2/models/${name}/infer`, body })
  return prediction.accepted
    ? accepted({ metadata: metadata.result, prediction: prediction.result })
    : prediction
}

function getModelFailure({ phase, reason, message, agents }: ModelState): string | undefined {
  // The hub retries a failed model indefinitely, so check `reason` instead of waiting for a final phase.
  if (phase !== ModelState_Phase.READY && reason !== '') return `${reason}: ${message}`
  const agent = agents.find(({ failureReason }) => failureReason !== '')
  return agent && `${agent.failureReason}: ${agent.failureMessage}`
}

function makeInputs({ inputs }: Metadata, batch: number): object[] {
  return inputs.map(({ name, datatype, shape: declared }) => {
    const shape = declared.map((size) => (size === -1 ? batch : size))
    const length = shape.reduce((product, size) => product * size, 1)
    const integers = Array.from({ length }, (_, index) => (index * 3) % 7)
    return {
      name,
      datatype,
      shape,
      data: datatype.startsWith('FP') ? integers.map((n) => n - 2.5) : integers,
    }
  })
}

/** Trains a model and returns its training loss and evaluation metrics. Call observeModel() first. */
export async function observeTraining(
  { site, sources }: Installation,
  training: Training,
  name: string,
): Promise<Outcome> {
  const plan = planTraining(training, name)
  const model = await site.operator.getModel(plan.modelUid)
  if (model.phase !== ModelState_Phase.READY) return rejected(`the model is not admitted: ${model.message}`)
  await site.apply(plan)
  const pod = await site.startTraining(sources, name, { campaign: plan.uid, ...makeSamples(training) })
  const read = async (): Promise<CampaignState> => await site.operator.getCampaign(plan.uid)
  await site.until(async () => {
    const state = await read()
    return getCampaignFailure(state) !== undefined || state.current?.phase === RoundState_Phase.DONE
  }, `training of model ${name} to finish or fail`)
  const state = await read()
  await pod.kill()
  const failure = getCampaignFailure(state)
  if (failure !== undefined) return rejected(failure)
  const { samples, trainingLoss, metrics } = state.current ?? {}
  return accepted({ samples, trainingLoss, metrics })
}

function getCampaignFailure(state: CampaignState): string | undefined {
  const failed = [state, ...state.participants].find(({ failureReason }) => failureReason !== '')
  return failed && `${failed.failureReason}: ${failed.failureMessage}`
}

/** Plans one round on a single node, which is named after the model. */
function planTraining({ targets, batchSize = 4, output }: Training, name: string): CampaignPlan {
  const { training, round, ...plan } = campaignPlan()
  const loss = { type: targets === undefined ? 'SoftmaxCrossEntropy' : 'MeanSquaredError' }
  const configuration = JSON.stringify({ loss, optimizer: { type: 'SGD' }, batchSize, output })
  const alone = { participants: [name], minimumUpdates: 1, population: 1, deadlineSeconds: 3600 }
  return {
    ...plan,
    uid: deriveUid(`campaign ${name}`),
    name,
    modelUid: deriveUid(`model ${name}`),
    training: training && { ...training, training: configuration },
    participants: [{ node: name, pod: nodePod(name) }],
    round: round && { ...round, ...alone },
    evaluationDeadlineSeconds: 3600,
  }
}

function makeSamples({ features, targets = 1 }: Training): { csv: string; labelColumns: string[] } {
  const numbered = (prefix: string, length: number): string[] =>
    Array.from({ length }, (_, index) => `${prefix}${index}`)
  const inputs = numbered('x', features)
  const labelColumns = numbered('y', targets)
  const rows = Array.from({ length: ROWS }, (_, row) => [
    ...inputs.map((_name, column) => ((row * (column + 2) + column) % 7) / 4),
    ...labelColumns.map((_name, column) => Number((row + column) % 7 > 3)),
  ])
  return {
    csv: [[...inputs, ...labelColumns], ...rows].map((cells) => cells.join()).join('\n'),
    labelColumns,
  }
}

function deriveUid(text: string): string {
  return `00000000-0000-4000-8000-${createHash('sha256').update(text).digest('hex').slice(0, 12)}`
}
