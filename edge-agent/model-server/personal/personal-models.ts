// Loads a version with the node's personal parameters. Any failure leaves the caller to load the global model, and is
// reported beside the version, never as its rejection: the version counts as rolled out once its digest is loaded.
import type { Logger } from 'pino'

import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import type { PersonalState } from '#federation/wire/generated/tributary.ts'
import { getErrorMessage } from '#util/errors.ts'

import type { IsolatedLoader } from '../runtime/loader.ts'
import type { ModelThread } from '../runtime/model-thread.ts'
import type { PersonalStore } from './personal-store.ts'
import { getPersonalReason } from './reasons.ts'

export interface PersonalOutcome extends PersonalState {
  /** The newest round whose parameters were tried, successfully or not. */
  readonly triedRound: number
}

export interface PersonalLoad {
  /** Absent if the global model must be served. */
  readonly thread?: ModelThread
  /** Absent if the node has no parameters for the version. */
  readonly personal?: PersonalOutcome | undefined
}

interface PersonalLoadOptions {
  readonly threads: number
  readonly toJournalKey?: (key: string) => string
}

export interface PersonalContext {
  readonly store: PersonalStore
  readonly loader: Pick<IsolatedLoader, 'runGuarded' | 'personalize' | 'load'>
  readonly log: Logger
}

const MAX_MESSAGE_LENGTH = 512

export class PersonalModels {
  readonly store: PersonalStore
  readonly #context: PersonalContext

  constructor(context: PersonalContext) {
    this.store = context.store
    this.#context = context
  }

  /** Never rejects. `modelFile` is verified against the manifest. */
  async load(
    manifest: ModelVersionManifest,
    modelFile: string,
    { threads, toJournalKey = (key) => key }: PersonalLoadOptions,
  ): Promise<PersonalLoad> {
    const { loader } = this.#context
    const { sources, problem } = await this.store.find(manifest)
    const triedRound = sources[0]?.round ?? 0
    const { namespace, name, version } = manifest
    let failure = problem && toFailure(problem, triedRound)
    for (const source of sources) {
      const { round } = source
      try {
        // Its own crash journal key: the global model may load although this one crashes the server.
        const key = toJournalKey(`personalized in round ${round}: ${manifest.model.digest}`)
        const build = async () =>
          await loader.load(await loader.personalize({ manifest, modelFile, source }), threads)
        const thread = await loader.runGuarded(key, build)
        this.#context.log.info({ namespace, name, version, round }, 'loaded version with personal parameters')
        return { thread, personal: { round, reason: '', message: '', triedRound } }
      } catch (error) {
        failure = toFailure(error, triedRound)
        const fields = { namespace, name, version, round, reason: failure.reason, detail: failure.message }
        this.#context.log.error(fields, 'personal parameters rejected')
      }
    }
    return { personal: failure }
  }
}

export function toFailure(error: unknown, triedRound: number): PersonalOutcome {
  const message = getErrorMessage(error).slice(0, MAX_MESSAGE_LENGTH)
  return { round: 0, reason: getPersonalReason(error), message, triedRound }
}
