// Records each campaign's metrics per round for --plot. A status keeps only the last rounds.
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { getMetricDirection } from '#crds/federated-round/metric-direction.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { toKey } from '#operator/kube/types.ts'
import { type Line, renderLines } from '#simulation/report/plot.ts'

interface History extends Omit<Line, 'points'> {
  readonly metricName: string
  /** Round 0 is the model before training. */
  readonly rounds: Map<number, Readonly<Record<string, number>>>
}

export class MetricHistory {
  readonly #campaigns = new Map<string, History>()

  add({ metadata, spec, status }: Pick<FederatedRoundResource, 'metadata' | 'spec' | 'status'>): void {
    if (status?.metricName === undefined) return
    const key = toKey(metadata)
    const rounds = this.#campaigns.get(key)?.rounds ?? new Map<number, Readonly<Record<string, number>>>()
    if (status.initial) rounds.set(0, status.initial.metrics)
    for (const { round, metrics } of status.history ?? []) rounds.set(round, metrics)
    const better = getMetricDirection(spec, status.metricName)
    const coverage = status.history?.[0]?.coverage
    this.#campaigns.set(key, { name: metadata.name, metricName: status.metricName, better, coverage, rounds })
    if (status.evaluators)
      this.#addScores(
        `${key} evaluators`,
        { name: `${metadata.name}, evaluators`, metricName: status.metricName, better },
        status,
      )
  }

  #addScores(key: string, line: Omit<History, 'rounds'>, status: FederatedRoundStatus): void {
    const rounds = this.#campaigns.get(key)?.rounds ?? new Map<number, Readonly<Record<string, number>>>()
    if (status.evaluators?.base) rounds.set(0, status.evaluators.base)
    for (const { round, evaluators } of status.history ?? [])
      if (evaluators && !evaluators.partial) rounds.set(round, evaluators.metrics)
    this.#campaigns.set(key, { ...line, rounds })
  }

  renderPlot(): string {
    const campaigns = [...this.#campaigns.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
    const lines = campaigns.map(({ name, metricName, better, coverage, rounds }) => ({
      name,
      better,
      coverage,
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
