/* Polls the campaign that runs in the background of the model tests, and records when each round completes. */
import { row, type Row } from '#build/report/rows.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { type Ref, getRound, waitForRound } from '#e2e/product/campaign-status.ts'

const MINUTE = 60_000

export class BackgroundCampaign {
  readonly #cluster: Cluster
  readonly #ref: Ref
  /** Completion time by round number. */
  readonly #doneAt = new Map<number, number>()

  constructor(cluster: Cluster, ref: Ref) {
    this.#cluster = cluster
    this.#ref = ref
  }

  async poll(): Promise<void> {
    const status = (await getRound(this.#cluster, this.#ref))?.status
    for (const { round, completedAt } of status?.history ?? [])
      this.#doneAt.set(round, Date.parse(completedAt))
  }

  async waitForNextRound(): Promise<void> {
    await this.poll()
    const last = Math.max(...this.#doneAt.keys())
    await waitForRound(this.#cluster, this.#ref, {
      what: `round ${String(last + 1)}`,
      timeoutMs: 5 * MINUTE,
      when: ({ history }) => (history?.[0]?.round ?? 0) > last,
    })
    await this.poll()
  }

  row(): Row {
    const times = [...this.#doneAt.values()].sort((a, b) => a - b)
    const pauses = times.slice(1).map((time, index) => time - (times[index] ?? time))
    const minutes = ((times.at(-1) ?? 0) - (times[0] ?? 0)) / MINUTE
    return row({
      name: 'longest interval between rounds of the concurrent campaign',
      value: Math.max(...pauses) / 1000,
      goal: 60,
      direction: 'atMost',
      unit: 's',
      note: `${String(times.length)} rounds in ${minutes.toFixed(0)} minutes`,
    })
  }
}
