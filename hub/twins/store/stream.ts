// The twins' part of a collector's stream: it grants credits, and passes on only the batches that had one.
import { RequestError } from '#federation/coordinator/errors.ts'
import type { DatasetReport, TwinBatch, TwinCredit } from '#federation/wire/generated/tributary.ts'
import { TWIN_LIMITS } from '#federation/wire/reports/twins.ts'
import { sumBy } from '#util/sum.ts'
import type { ProfileKey } from '../../fleet/collectors.ts'
import type { Writer } from './profile-twins.ts'
import type { Twins } from './twins.ts'

export interface StreamPeer extends Pick<Writer, 'node' | 'podName'> {
  readonly profile: ProfileKey
  readonly grant: (credit: TwinCredit) => void
}

export class TwinStream implements Writer {
  readonly node: string
  readonly podName: string | undefined
  datasets: readonly DatasetReport[]
  readonly #twins: Twins
  readonly #peer: StreamPeer
  #session = 0
  #isWriting = false
  /** Unused credits. There may be several, because a batch of an ended session may still be under way. */
  #credits = 0
  #timer: NodeJS.Timeout | undefined
  #problems = '[]'

  constructor(twins: Twins, peer: StreamPeer, datasets: readonly DatasetReport[]) {
    this.node = peer.node
    this.podName = peer.podName
    this.datasets = datasets
    this.#twins = twins
    this.#peer = peer
    twins.connect(peer.profile, this)
  }

  start(): void {
    this.#session += 1
    this.#isWriting = true
    this.#grant()
  }

  stop(): void {
    this.#isWriting = false
    clearTimeout(this.#timer)
  }

  /** Returns true if the node's problems have changed. */
  report(datasets: readonly DatasetReport[]): boolean {
    this.datasets = datasets
    const before = this.#problems
    this.#problems = this.#twins.describeProblems(this.#peer.profile, this.node)
    return this.#problems !== before
  }

  receive(batch: TwinBatch): void {
    if (this.#credits === 0) throw rejectTwins('was sent without a credit')
    this.#credits -= 1
    const count = sumBy(batch.datasets, ({ updates, removed }) =>
      Math.max(1, updates.length + removed.length),
    )
    if (count > TWIN_LIMITS.batch) throw rejectTwins(`has ${count} twins; send at most ${TWIN_LIMITS.batch}`)
    if (!this.#isWriting || batch.session !== this.#session) return
    const waitMs = this.#twins.write(this.#peer.profile, this.node, batch, count)
    clearTimeout(this.#timer)
    if (waitMs > 0) this.#timer = setTimeout(() => this.#grant(), waitMs)
    else this.#grant()
  }

  close(): void {
    this.#twins.disconnect(this.#peer.profile, this)
  }

  #grant(): void {
    this.#credits += 1
    this.#peer.grant({ session: this.#session })
  }
}

export function rejectTwins(problem: string): RequestError {
  return new RequestError('invalid', 'TwinsInvalid', `the batch of twins ${problem}`)
}
