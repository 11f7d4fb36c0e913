// A simulation does not wait in real time, and has its own links and clock, so the checks of `run` only explain a failure.
import { formatFinding } from '#local/folder/finding.ts'
import type { RunResult } from '#simulation/engine/engine.ts'
import type { SimulationInput } from '#simulation/input.ts'
import { isBlocker } from '#start-check/finding.ts'

/** Returns the places in the manifests that kept campaigns from finishing their first round. */
export async function explainFailedStarts(
  { campaign, fleet }: SimulationInput,
  runs: readonly RunResult[],
  now: number,
): Promise<string[]> {
  const failed = campaign.rounds.filter(({ metadata }) =>
    runs.some(({ name, rounds }) => name === metadata.name && rounds.length === 0),
  )
  const withoutData = fleet.data.split.type === 'Folders' ? undefined : 'the fleet splits it'
  const lines: string[] = []
  for (const round of failed) {
    const { checkStart } = await import('#start-check/start.ts')
    // A simulation applies no budget.
    const checking = checkStart({ ...campaign, budgets: [] }, round, { now, isQuick: true, withoutData })
    lines.push(...(await checking.catch(() => [])).filter(isBlocker).map((finding) => formatFinding(finding)))
  }
  return [...new Set(lines)]
}
