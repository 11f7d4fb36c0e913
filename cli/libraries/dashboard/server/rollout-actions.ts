// The actions on a rollout. An action is applied only if it still has the effect that the user confirmed.
import { createHash } from 'node:crypto'
import { type Change, planChange } from '#crds/edge-model/rollout-change.ts'
import type { Model } from '#insights/snapshot.ts'
import { tryCall } from '#util/attempt.ts'
import { retryIf } from '#util/retry.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { isConflict } from '#operator/kube/errors.ts'
import { edgeModels } from '#operator/runtime/custom-resources.ts'
import { type ActionName, type ActionOffer, type ActionRequest, ACTIONS, type Ref } from '../api.ts'
import { RequestError } from './failure.ts'

const MAX_ATTEMPTS = 5

interface Plan extends Change {
  readonly offer: ActionOffer
}

export function listOffers(model: Model): ActionOffer[] {
  return ACTIONS.flatMap((action) => planAction(action, model)?.offer ?? [])
}

/** Returns a summary of the change. Throws RequestError or ApiError. */
export async function applyAction(client: KubeClient, ref: Ref, request: ActionRequest): Promise<string> {
  // The operator writes the status often, which alone is no reason to ask the user again.
  return await retryIf(isConflict, MAX_ATTEMPTS, async () => {
    const model = await client.get(edgeModels, ref)
    if (!model) throw new RequestError('NotFound', `EdgeModel ${ref.name} no longer exists.`)
    const plan = planAction(request.action, model)
    if (plan?.offer.state !== request.state)
      throw new RequestError('Changed', 'The rollout has changed, so nothing was done. Check its new state.')
    const { resourceVersion } = model.metadata
    await client.mergePatch(edgeModels, ref, { metadata: { resourceVersion }, spec: { rollout: plan.patch } })
    return plan.summary
  })
}

function planAction(action: ActionName, model: Model): Plan | undefined {
  const change = planIfPossible(action, model)
  if (!change) return undefined
  const effect = describeEffect(action, model)
  const { uid, generation } = model.metadata
  const confirmed = [uid, generation, action, effect, model.status?.rollout?.candidateVersion]
  const state = createHash('sha256').update(JSON.stringify(confirmed)).digest('base64url')
  return { ...change, offer: { action, effect, state } }
}

/** `rollout promote` also resumes, and `rollout undo` also aborts. Here each action has one meaning. */
function planIfPossible(action: ActionName, model: Model): Change | undefined {
  const { spec, status, metadata } = model
  if (!spec.rollout || metadata.deletionTimestamp !== undefined) return undefined
  const { paused } = spec.rollout
  const isIdle = status?.rollout?.candidateVersion === undefined
  const plans = {
    pause: () => (paused ? undefined : { patch: { paused: true }, summary: 'rollout paused' }),
    resume: () => (paused ? planChange('promote', model, {}) : undefined),
    promote: () => (paused ? undefined : planChange('promote', model, {})),
    abort: () => planChange('abort', model, {}),
    rollback: () => (isIdle ? planChange('undo', model, {}) : undefined),
  }
  // planChange throws if the state forbids the action.
  return tryCall(plans[action])
}

function describeEffect(action: ActionName, { status }: Model): string {
  const { candidateVersion = 0, stableVersion = 0, previousVersion = 0, step = '1/1' } = status?.rollout ?? {}
  return {
    pause: 'No more nodes switch to a new version until you resume. A failed version is still rolled back.',
    resume: 'Nodes switch to new versions again.',
    promote: describePromotion(candidateVersion, step),
    abort: `The rollout of version ${candidateVersion} stops, and its nodes return to version ${stableVersion}.`,
    rollback: `Version ${stableVersion} is rejected, and all nodes return to version ${previousVersion}.`,
  }[action]
}

/** Promoting the last step reaches the whole fleet, even if that step covers only a part of it. */
function describePromotion(version: number, step: string): string {
  const [current = 1, total = 1] = step.split('/').map(Number)
  const outcome =
    current < total ? `goes on to step ${current + 1}` : 'becomes stable and goes to all serving nodes'
  return `Version ${version} ${outcome}, without waiting for the soak time or the gates of step ${current} of ${total}.`
}
