// Checks for `helm test` that the node's agent serves a trained version of the quick start's model.
import type { PredictionCheck } from '#federation/wire/reports/prediction-check.ts'
import { sleep } from '#util/sleep.ts'
import type { AgentClient } from '../collector/predictions/agent-client.ts'
import { COLUMNS, COMMON_STATES, TYPICAL_READINGS } from './pumps.ts'

/** How long requests to the agent may keep failing. Then the check exits with the error and the kubelet restarts it. */
const PATIENCE_MS = 30_000
const POLL_MS = 500
/** The version that the hub imports from the ConfigMap. */
const UNTRAINED_VERSION = 1

/** Waits until the agent serves a trained version, and checks its predictions. `model` is <namespace>.<name>. */
export async function checkPredictions(
  agent: Pick<AgentClient, 'predict'>,
  model: string,
  signal: AbortSignal,
): Promise<PredictionCheck> {
  for (;;) {
    const result = await predictCommonStates(agent, model)
    signal.throwIfAborted()
    if (result.version !== UNTRAINED_VERSION) return { formatVersion: 1, ...result }
    await sleep(POLL_MS, signal)
  }
}

async function predictCommonStates(
  agent: Pick<AgentClient, 'predict'>,
  model: string,
): Promise<Omit<PredictionCheck, 'formatVersion'>> {
  let version: number | undefined
  for (const state of COMMON_STATES) {
    const sample = [{ timeMs: 0, values: TYPICAL_READINGS[state] }]
    const request = { model, columns: COLUMNS, sample, patienceMs: PATIENCE_MS, wantsSummary: true }
    const prediction = await agent.predict(request)
    if ('reason' in prediction)
      return prediction.isUntrained ? { version: UNTRAINED_VERSION } : { problem: prediction.message }
    const { name, summary } = prediction
    if (!summary || 'reason' in summary) return { problem: summary?.message ?? 'the response has no version' }
    version = summary.modelVersion
    if (name !== state) return { version, problem: `version ${version} predicts ${name} instead of ${state}` }
  }
  return { version }
}
