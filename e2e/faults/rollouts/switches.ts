// Asks agents without a pause while the version that they serve changes.
import { predict } from '#cli/run/inference.ts'

export interface Asked {
  readonly requests: number
  /** In words. */
  readonly failures: readonly string[]
  /** That answered. */
  readonly versions: readonly string[]
}

/**
 * @param agents their addresses; two ask each of them
 * @param switching changes the versions, and hears how many requests there were; they end with it
 */
export async function askDuring(
  agents: readonly string[],
  model: string,
  switching: (requests: () => number) => Promise<void>,
): Promise<Asked> {
  const [failures, versions] = [[] as string[], new Set<string>()]
  let requests = 0
  let isOver = false
  const ask = async (agent: string): Promise<void> => {
    while (!isOver) {
      requests += 1
      await predict(agent, model, [[0.1, 0.2, 0.3, 0.4]]).then(
        ({ modelVersion }) => versions.add(modelVersion),
        (error: unknown) => failures.push(String(error)),
      )
    }
  }
  const switched = switching(() => requests).finally(() => (isOver = true))
  await Promise.all([switched, ...[...agents, ...agents].map(ask)])
  return { requests, failures, versions: [...versions].sort() }
}
