// A cluster as a source. Every request carries the user's own credentials, so the API server decides what is shown
// and what may be changed.
import { sleepUnlessAborted } from '#util/sleep.ts'
import { ApiError } from '#operator/kube/errors.ts'
import { type KubeObject, resourceType, toKey } from '#operator/kube/types.ts'
import { edgeModels } from '#operator/runtime/custom-resources.ts'
import type { DetailReader } from '#operator/runtime/detail-reader.ts'
import type { ActionRequest, Notice, Ref } from '../../api.ts'
import { RequestError } from '../failure.ts'
import { applyAction } from '../rollout-actions.ts'
import type { Fleet, Source } from '../source.ts'
import { shareDetails } from './details.ts'
import { explainFailure, getDetail } from './explain.ts'
import { RecentAnswers } from './recent-answers.ts'
import { type Installation, WatchedFleet } from './watched-fleet.ts'
import type { WatchContext } from './watched-kind.ts'

const TIMEOUT_MS = 10_000
const REVIEW_REFRESH_MS = 3_000
const INSTALLATION_REFRESH_MS = 10_000

const accessReviews = resourceType<KubeObject & { spec: object; status?: { allowed?: boolean } }>({
  apiVersion: 'authorization.k8s.io/v1',
  kind: 'SelfSubjectAccessReview',
  plural: 'selfsubjectaccessreviews',
  namespaced: false,
})

const SYSTEM_HIDDEN: Notice = {
  id: 'system',
  type: 'Info',
  message:
    'The pods of hub and operator were not found or are not visible to you, so findings rely on statuses alone.',
}

export interface ClusterOptions extends WatchContext {
  readonly title: string
  /** Has the same credentials as `client`. */
  readonly details: DetailReader
  /** Never throws. */
  readonly readInstallation: () => Promise<Installation>
}

export class ClusterSource implements Source, AsyncDisposable {
  readonly readDetail: Source['readDetail']
  readonly #options: ClusterOptions
  readonly #fleet: WatchedFleet
  readonly #reviews: RecentAnswers<{ readOnly?: string }>
  readonly #stopping = new AbortController()
  readonly #polling: Promise<void>
  #installation: Installation | undefined

  constructor(options: ClusterOptions) {
    this.#options = options
    this.#fleet = new WatchedFleet(options, false)
    this.#reviews = new RecentAnswers(options.clock, REVIEW_REFRESH_MS)
    this.readDetail = shareDetails(options.details, options.clock)
    this.#polling = this.#pollInstallation()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort()
    await Promise.all([this.#fleet[Symbol.asyncDispose](), this.#polling])
  }

  /** Waits for the first objects. Throws if the user can read none. */
  async requireObjects(): Promise<void> {
    await this.#fleet.settled
    this.read()
  }

  describe(): ReturnType<Source['describe']> {
    const { title, namespace } = this.#options
    const notices = this.#fleet.listNotices()
    const isHidden = notices.length === 0 && this.#installation && !this.#installation.system?.pods
    return { mode: 'cluster', title, namespace, notices: isHidden ? [SYSTEM_HIDDEN] : notices }
  }

  read(): Fleet {
    return this.#fleet.read(this.#installation)
  }

  async explainReadOnly(model: Ref): Promise<string | undefined> {
    if (this.#fleet.isStale) return 'Actions are unavailable while the data is out of date.'
    const review = await this.#reviews.get(toKey(model), () => this.#review(model))
    return review ? review.readOnly : 'Checking your permissions.'
  }

  async act(model: Ref, request: ActionRequest): Promise<string> {
    try {
      return await applyAction(this.#options.client.withTimeout(TIMEOUT_MS), model, request)
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      if (error.status === 403) throw new RequestError('Forbidden', `${getDetail(error)}.`)
      const doubt = error.status === 0 ? ' The change may have been made; check the rollout.' : ''
      throw new RequestError('Unavailable', explainFailure(error) + doubt)
    }
  }

  async #review({ namespace, name }: Ref): Promise<{ readOnly?: string }> {
    const { apiVersion, kind } = accessReviews
    const [group] = edgeModels.apiVersion.split('/')
    const resourceAttributes = { group, resource: edgeModels.plural, verb: 'patch', namespace, name }
    const review = { apiVersion, kind, metadata: { name: '' }, spec: { resourceAttributes } }
    try {
      const { status } = await this.#options.client.withTimeout(TIMEOUT_MS).create(accessReviews, review)
      if (status?.allowed) return {}
      return { readOnly: `You may not change this model; ask for the role edit in namespace ${namespace}.` }
    } catch (error) {
      return { readOnly: `Your permissions could not be checked. ${explainFailure(error)}` }
    }
  }

  async #pollInstallation(): Promise<void> {
    const { readInstallation, clock } = this.#options
    const { signal } = this.#stopping
    // A credential plugin that asks the user to log in should not be started more often than needed.
    await this.#fleet.settled
    while (!signal.aborted) {
      // During an outage the last state stays, because it is from the same time as the objects.
      if (!this.#fleet.isStale) this.#installation = await readInstallation()
      await sleepUnlessAborted(INSTALLATION_REFRESH_MS, signal, clock)
    }
  }
}
