// Sends plans and reads whole states as the operator does, but without its cache.
import {
  type CampaignPlan,
  type CampaignState,
  Change_Kind,
  type ControlClient,
  type ModelPlan,
  type ModelState,
  Plan,
  StateChanges,
  type StateRequest,
} from '#federation/wire/generated/tributary.ts'
import { joinPieces, splitIntoPieces } from '#federation/wire/pieces.ts'
import { bearer } from './clients.ts'
import { operatorToken } from './fakes.ts'

type Subject = Pick<StateRequest, 'uid'>

async function sendPlan(control: ControlClient, plan: Plan, token: string): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    const stream = control.sendPlan(bearer(token), (error) => (error ? reject(error) : resolve()))
    for (const piece of splitIntoPieces(Plan.encode(plan).finish())) stream.write(piece)
    stream.end()
  })
}

async function readState(
  control: ControlClient,
  request: StateRequest,
  token: string,
): Promise<StateChanges> {
  return StateChanges.decode(await joinPieces(control.readState(request, bearer(token))))
}

export async function getModel(control: ControlClient, { uid }: Subject, token: string): Promise<ModelState> {
  const { model } = await readState(control, { kind: Change_Kind.MODEL, uid, version: '' }, token)
  if (!model) throw new Error(`the hub sent no state of model ${uid}`)
  return model
}

export async function getCampaign(
  control: ControlClient,
  { uid }: Subject,
  token: string,
): Promise<CampaignState> {
  const { campaign } = await readState(control, { kind: Change_Kind.CAMPAIGN, uid, version: '' }, token)
  if (!campaign) throw new Error(`the hub sent no state of campaign ${uid}`)
  return campaign
}

export async function applyModel(
  control: ControlClient,
  value: ModelPlan,
  token: string,
): Promise<ModelState> {
  await sendPlan(control, { kind: { $case: 'model', value } }, token)
  return await getModel(control, value, token)
}

export async function applyCampaign(
  control: ControlClient,
  value: CampaignPlan,
  token: string,
): Promise<CampaignState> {
  await sendPlan(control, { kind: { $case: 'campaign', value } }, token)
  return await getCampaign(control, value, token)
}

export async function readPlanning(control: ControlClient, uid: string, version = ''): Promise<StateChanges> {
  return await readState(control, { kind: Change_Kind.CAMPAIGN, planning: true, uid, version }, operatorToken)
}
