// Records each campaign's metrics per round for --plot. A status keeps only the last rounds.
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { toKey } from '#operator/kube/types.ts'
import { renderLines } from '#simulation/report/plot.ts'

interface History {
  readonly name: string
  readonly metricName: string
  /** Round 0 is the model before training. */
  readonly rounds: Map<number, Readonly<Record<string, number>>>
}

export class MetricHistory {
  readonly #campaigns = new Map<string, History>()

  add({ metadata, status }: Pick<FederatedRoundResource, 'metadata' | 'status'>): void {
    if (status?.metricName === undefined) return
    const key = toKey(metadata)
    const rounds = this.#campaigns.get(key)?.rounds ?? new Map<number, Readonly<Record<string, number>>>()
    if (status.initial) rounds.set(0, status.initial.metrics)
    for (const { round, metrics } of status.history ?? []) rounds.set(round, metrics)
    this.#campaigns.set(key, { name: metadata.name, metricName: status.metricName, rounds })
  }

  renderPlot(): string {
    const campaigns = [...this.#campaigns.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
    const lines = campaigns.map(({ name, metricName, rounds }) => ({
      name,
      points: [...rounds]
        .flatMap(([x, { [metricName]: y }]) => (y === undefined ? [] : [{ x, y }]))
        .sort((a, b) => a.x - b.x),
    }))
    return renderLines(
      lines,
      'round',
      campaigns.map(({ metricName }) => metricName),
    )
  }
}
