// Reports whether the agents compute on as many threads as spec.serving.threads requests. Pure.
import { formatList } from '#util/text/shorten.ts'
import type { ConditionInput, ConditionState } from '../runtime/conditions.ts'
import type { NodeView } from '../runtime/types.ts'
import type { ModelState } from '#federation/wire/generated/tributary.ts'
import type { Observation } from './types.ts'
import { hasWeightsOnly, needsPredictions } from './weights-only.ts'

const MAX_LISTED = 5

/** The condition is omitted unless the field is set. It never affects Ready: the model is served either way. */
export function buildThreadsConditions(
  { model, hub }: Pick<Observation, 'model' | 'hub'>,
  serving: readonly NodeView[],
): ConditionInput[] {
  const threads = model.spec.serving?.threads
  if (threads === undefined || hub.kind !== 'known') return []
  const state = hasWeightsOnly({ model, hub })
    ? needsPredictions('False', 'spec.serving.threads has no effect: remove it')
    : evaluateThreads(threads, hub.state, serving)
  return [{ ...state, type: 'ThreadsApplied' }]
}

function evaluateThreads(wanted: number, state: ModelState, serving: readonly NodeView[]): ConditionState {
  const names = new Set(serving.map(({ name }) => name))
  const loaded = state.agents.filter(({ node, version }) => version > 0 && names.has(node))
  const others = loaded
    .flatMap(({ node, threads = 1 }) => (threads === wanted ? [] : `${node} has ${threads}`))
    .sort()
  const counts = `${loaded.length - others.length} of ${loaded.length} agents with a loaded version have threads: ${wanted}`
  if (others.length === 0) return { status: 'True', reason: 'ThreadsApplied', message: counts }
  const listed = formatList(others, MAX_LISTED, '…')
  const causes = 'such an agent is still reloading, or has fewer CPUs'
  return { status: 'False', reason: 'ThreadsDiffer', message: `${counts}; ${listed}; ${causes}` }
}
