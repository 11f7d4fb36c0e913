// Campaigns with made-up rounds, and a clock that runs the export one pass at a time.
import { EventEmitter, once } from 'node:events'
import type { LoggedRound } from '#crds/round-summary/stored.ts'
import type { WallClock } from '#util/clock.ts'
import type { RoundSource, SourceCampaign } from '../round-export.ts'

const FIRST_DAY = Date.parse('2026-03-01T00:00:00Z')

/** Round N ends N minutes after midnight. */
export function aRound(round: number, changes: Partial<LoggedRound> = {}): LoggedRound {
  const at = (minutes: number): string => new Date(FIRST_DAY + minutes * 60_000).toISOString()
  const counts = { round, updates: 2, wanted: 3, samples: 40, evaluations: 2, bytesUp: 32, bytesDown: 48 }
  return {
    ...counts,
    metrics: { loss: 1 / round },
    startedAt: at(round - 0.5),
    completedAt: at(round),
    ...changes,
  }
}

export class FakeCampaigns implements RoundSource {
  readonly #entries = new Map<string, { plan: SourceCampaign['plan']; rounds: LoggedRound[] }>()
  #hook: Parameters<RoundSource['beforeDelete']>[0] | undefined

  /** Creates the campaign if needed, and appends to its log. */
  log(uid: string, rounds: readonly LoggedRound[], changes: Partial<SourceCampaign['plan']> = {}): void {
    const initial = { uid, namespace: 'city', name: 'traffic', modelUid: 'model', finished: false }
    const known = this.#entries.get(uid) ?? { plan: initial, rounds: [] }
    this.#entries.set(uid, { plan: { ...known.plan, ...changes }, rounds: [...known.rounds, ...rounds] })
  }

  async delete(uid: string): Promise<void> {
    const campaign = this.get(uid)
    const rounds = this.#entries.get(uid)?.rounds ?? []
    this.#entries.delete(uid)
    if (campaign) await this.#hook?.(campaign, async (after, limit) => read(rounds, after, limit))
  }

  all(): SourceCampaign[] {
    return [...this.#entries.keys()].flatMap((uid) => this.get(uid) ?? [])
  }

  get(uid: string): SourceCampaign | undefined {
    const entry = this.#entries.get(uid)
    return entry && { plan: entry.plan, current: { number: (entry.rounds.at(-1)?.round ?? 0) + 1 } }
  }

  async readRounds(uid: string, afterRound: number, limit: number): Promise<LoggedRound[]> {
    return read(this.#entries.get(uid)?.rounds ?? [], afterRound, limit)
  }

  beforeDelete(hook: Parameters<RoundSource['beforeDelete']>[0]): void {
    this.#hook = hook
  }
}

async function read(rounds: readonly LoggedRound[], after: number, limit: number): Promise<LoggedRound[]> {
  return Promise.resolve(rounds.filter(({ round }) => round > after).slice(0, limit))
}

export class PassClock implements WallClock {
  /** The pause after each pass. */
  readonly delays: number[] = []
  readonly #events = new EventEmitter()
  #wake: (() => void) | undefined

  now(): number {
    return Date.now()
  }

  after(delayMs: number, callback: () => void): () => void {
    this.delays.push(delayMs)
    this.#wake = callback
    this.#events.emit('idle')
    return () => (this.#wake = undefined)
  }

  async waitUntilIdle(): Promise<void> {
    if (!this.#wake) await once(this.#events, 'idle')
  }

  async runPasses(count = 1): Promise<void> {
    await this.waitUntilIdle()
    for (let pass = 0; pass < count; pass += 1) {
      this.#wake?.()
      await this.waitUntilIdle()
    }
  }
}
