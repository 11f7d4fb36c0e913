// Sends continuous inference requests to agents while their served version changes.
import { predict } from '#cli/testing/predict.ts'

export interface LoadResult {
  readonly requests: number
  readonly failures: readonly string[]
  /** The model versions that served requests. */
  readonly versions: readonly string[]
}

/** Runs two clients per agent until `switching` finishes. `switching` receives a getter for the request count. */
export async function sendRequestsDuring(
  agents: readonly string[],
  model: string,
  switching: (requests: () => number) => Promise<void>,
): Promise<LoadResult> {
  const failures = [] as string[]
  const versions = new Set<string>()
  let requests = 0
  let isOver = false
  const runClient = async (agent: string): Promise<void> => {
    while (!isOver) {
      requests += 1
      await predict(agent, model, [[0.1, 0.2, 0.3, 0.4]]).then(
        ({ modelVersion }) => versions.add(modelVersion),
        (error: unknown) => failures.push(String(error)),
      )
    }
  }
  const switched = switching(() => requests).finally(() => (isOver = true))
  await Promise.all([switched, ...[...agents, ...agents].map(runClient)])
  return { requests, failures, versions: [...versions].sort() }
}
