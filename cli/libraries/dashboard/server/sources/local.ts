// A local run as a source. Its objects, operator and hub are in this process, and the user may do everything.
import type { DetailReader } from '#operator/runtime/detail-reader.ts'
import { applyAction } from '../rollout-actions.ts'
import type { FindVerdict, Source } from '../source.ts'
import { shareDetails } from './details.ts'
import { WatchedFleet } from './watched-fleet.ts'
import type { WatchContext } from './watched-kind.ts'

export interface LocalOptions extends WatchContext {
  readonly title: string
  readonly details: DetailReader
  readonly findVerdict?: FindVerdict
}

export function startLocalSource(options: LocalOptions): Source & AsyncDisposable {
  const { title, client, clock, details, findVerdict } = options
  const watched = new WatchedFleet(options, true)
  return {
    describe: () => ({ mode: 'run', title, notices: watched.listNotices() }),
    read: () => {
      const fleet = watched.read()
      return {
        ...fleet,
        campaigns: fleet.campaigns.map((each) => ({ ...each, verdict: findVerdict?.(each) })),
      }
    },
    readDetail: shareDetails(details, clock),
    explainReadOnly: () => Promise.resolve(undefined),
    act: (model, request) => applyAction(client, model, request),
    [Symbol.asyncDispose]: () => watched[Symbol.asyncDispose](),
  }
}
