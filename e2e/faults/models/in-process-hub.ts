/* Submits models one at a time to an in-process hub that uses the real compiler. A campaign runs meanwhile. */
import { createReadStream } from 'node:fs'
import { join } from 'node:path'
import { call } from '#hub/testing/clients.ts'
import { CAMPAIGN, campaignPlan } from '#federation/coordinator/testing/plans.ts'
import {
  type CampaignState,
  type ModelState,
  ModelState_Phase,
  RoundState_Phase,
} from '#federation/wire/generated/tributary.ts'
import { type ModelCompilerOptions } from '#hub/compiler/compiler.ts'
import { patch, type TestParticipant } from '#hub/testing/clients.ts'
import { applyCampaign, applyModel, getCampaign, getModel } from '#hub/testing/control.ts'
import { operatorToken, podToken } from '#hub/testing/fakes.ts'
import { modelPlan, Scenario, until } from '#hub/testing/scenario.ts'
import { startTestCompiler } from '#hub/testing/compiler.ts'

export interface CompileResult {
  readonly name: string
  readonly outcome: 'refused' | 'trains'
  /** The rejection message. */
  readonly message: string
  /** Rounds that the background campaign completed meanwhile. */
  readonly rounds: number
}

/** @param folder contains `<name>.onnx` for each name, and `model.onnx` for the background campaign */
export async function tryModels(
  folder: string,
  names: readonly string[],
  limits: ModelCompilerOptions,
): Promise<CompileResult[]> {
  const fixture = await Scenario.start({
    compiler: startTestCompiler(limits),
    modelSource: {
      load: ({ storageUri }) => createReadStream(join(folder, storageUri.replace('configmap://model/', ''))),
    },
  })
  try {
    await fixture.modelReady()
    const background = new BackgroundCampaign(fixture)
    await background.round()
    const verdicts: CompileResult[] = []
    for (const [index, name] of names.entries()) {
      const before = background.rounds
      const trial = tryModel(fixture, name, index)
      const outcome = await background.until(trial)
      verdicts.push({ name, ...outcome, rounds: background.rounds - before })
    }
    return verdicts
  } finally {
    await fixture.stop()
  }
}

type Outcome = Pick<CompileResult, 'outcome' | 'message'>

async function tryModel({ clients }: Scenario, name: string, index: number): Promise<Outcome> {
  const { control } = clients
  const uid = `e1000000-0000-4000-8000-${String(index).padStart(12, '0')}`
  const storageUri = `configmap://model/${name}.onnx`
  await applyModel(control, modelPlan({ uid, name, storageUri, servingNodes: [] }), operatorToken)
  const model = async (): Promise<ModelState> => getModel(control, { uid }, operatorToken)
  const isDecided = ({ phase }: ModelState): boolean =>
    phase === ModelState_Phase.READY || phase === ModelState_Phase.REFUSED
  await until(async () => isDecided(await model()))
  const { phase, message } = await model()
  if (phase === ModelState_Phase.REFUSED) return { outcome: 'refused', message }
  const plan = campaignPlan({ uid, name, modelUid: uid, round: undefined })
  await applyCampaign(control, plan, operatorToken)
  const campaign = async (): Promise<CampaignState> => getCampaign(control, { uid }, operatorToken)
  await until(async () => {
    const { baseVersion, failureReason } = await campaign()
    return baseVersion > 0 || failureReason !== ''
  })
  const { failureReason, failureMessage } = await campaign()
  await call(control.deleteCampaign.bind(control), { uid }, operatorToken)
  await call(control.deleteModel.bind(control), { uid }, operatorToken)
  return { outcome: failureReason === '' ? 'trains' : 'refused', message: failureMessage }
}

const NODES = ['a', 'b']

class BackgroundCampaign {
  readonly #fixture: Scenario
  /** Pods connect only after the first round opens, because the hub disconnects pods of an unknown campaign. */
  readonly #pods = new Map<string, TestParticipant>()
  rounds = 0

  constructor(fixture: Scenario) {
    this.#fixture = fixture
  }

  /** Runs at least one round, and continues until the promise `end` settles. */
  async until<T>(end: Promise<T>): Promise<T> {
    const ended = new AbortController()
    const outcome = end.finally(() => ended.abort())
    // Avoid an unhandled rejection; the promise is returned after the current round.
    outcome.catch(() => undefined)
    do await this.round()
    while (!ended.signal.aborted)
    return outcome
  }

  async round(): Promise<void> {
    const number = this.rounds + 1
    const { round } = campaignPlan()
    if (!round) throw new Error('unreachable: the plan has a round')
    await this.#fixture.applyCampaign({ round: { ...round, round: number, rounds: 1_000_000 } })
    for (const node of NODES) {
      const pod = this.#pods.getOrInsertComputed(node, () => this.#fixture.participant(node))
      const { parameters } = await pod.waitFor('train', number)
      const bytes = Buffer.alloc(parameters?.size ?? 0)
      const update = await this.#fixture.buildUpdate(pod, node, bytes)
      const { status, body } = await patch(this.#fixture.endpoint, update, { token: podToken(node) })
      if (status !== 201) throw new Error(`${CAMPAIGN}: hub returned ${status}: ${body.toString()}`)
    }
    for (const pod of this.#pods.values()) await this.#fixture.evaluate(pod, 10, { loss: 1 })
    await this.#fixture.waitForPhase(RoundState_Phase.DONE)
    this.rounds = number
  }
}
