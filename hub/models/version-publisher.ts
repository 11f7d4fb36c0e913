// Publishes the parameters of a round as the next version of a model.
import { getType } from '#federation/campaign-types.ts'
import type { ModelCompiler, PublishParts } from '#federation/coordinator/compiler.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import { raceAbort, sleepUnlessAborted } from '#util/sleep.ts'
import type { WallClock } from '#util/clock.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { addVersion } from './add-version.ts'
import { assertBaseIsCurrent } from './imports/replaced-base.ts'
import type { Spending } from './lineage-privacy.ts'
import type { ManifestsContext } from './version-manifests.ts'
import { storeTfliteForm, withFormSettings } from './tflite-form.ts'
import type { Model } from './stored-model.ts'
import type { ModelRegistry } from '../recovery/adoption.ts'
import type { Deletions } from '../recovery/deletions.ts'
import { LOCAL_PARAMETERS } from '#federation/artifact/untrained.ts'

export interface Publication
  extends
    Pick<VersionRecord, 'rounding' | 'coverage' | 'checks' | 'untrained'>,
    Pick<PublishParts, 'type' | 'formResults' | 'classWeights' | 'nestsWeights' | 'reading'> {
  readonly campaign: string
  readonly round: number
  readonly baseVersion: number
  readonly baseDigest: string
  /** The compiled model file: the base version, with the surveyed column scales if there are any. */
  readonly modelDigest: string
  /** The graph descriptor of the campaign's compiled graphs. */
  readonly compilationDigest: string
  readonly parametersDigest: string
  readonly anomalyThreshold?: number | undefined
  readonly metrics: Record<string, number>
  readonly participants: number
  readonly samples: number
  /** Absent for a campaign without a guarantee. */
  readonly spending?: Spending | undefined
}

export interface PublisherContext extends ManifestsContext {
  readonly compiler: ModelCompiler
  readonly clock: WallClock
  readonly registry: Pick<ModelRegistry, 'all' | 'run' | 'notify'>
  readonly deletions: Deletions
}

/** After a hub restart, a publish request may arrive just before the model's plan, so wait briefly for the plan. */
const CONFIRMATION_POLLS = 50
const CONFIRMATION_POLL_MS = 100

export class VersionPublisher {
  readonly #context: PublisherContext
  readonly #running = new Map<string, Promise<VersionRecord>>()

  constructor(context: PublisherContext) {
    this.#context = context
  }

  /** Idempotent: publishing the same round again returns the same version. Does not block other model changes. */
  async publish(model: Model, publication: Publication): Promise<VersionRecord> {
    const key = JSON.stringify([model.plan.uid, publication.campaign, publication.round])
    const running =
      this.#running.get(key) ?? this.#publish(model, publication).finally(() => this.#running.delete(key))
    this.#running.set(key, running)
    return running
  }

  async idle(): Promise<void> {
    await Promise.allSettled(this.#running.values())
  }

  async #publish(model: Model, publication: Publication): Promise<VersionRecord> {
    const { blobs, compiler, registry } = this.#context
    const { signal } = model.deleted
    await waitForConfirmation(model)
    const published = findPublished(model, publication)
    if (published) return published
    assertHistoryIsComplete(model)
    assertBaseIsCurrent(model, publication.baseVersion)
    return blobs.hold(async () => {
      const parts = toPublishParts(blobs, publication)
      const publishing = withFormSettings(blobs, model, async (form) =>
        compiler.publish({ ...parts, form }, signal),
      )
      const file = await blobs.put(await raceAbort(publishing, signal))
      const form = await storeTfliteForm(this.#context, file, signal)
      return registry.run(async () => {
        signal.throwIfAborted()
        assertHistoryIsComplete(model)
        assertBaseIsCurrent(model, publication.baseVersion)
        const origin = {
          ...publication,
          form,
          parent: publication.baseDigest,
          training: {
            base: { version: publication.baseVersion, digest: publication.baseDigest },
            spending: publication.spending,
          },
          onAgents: listUnknownVersions(model, this.#context.deletions),
          // Without a count, the status would show that of the source.
          parameterCount: getType(parts.type).replacesModel
            ? 0
            : model.lineage.findLast(({ digest }) => digest === publication.baseDigest)?.parameterCount,
        }
        // A node may have uploaded this round's version meanwhile.
        const record =
          findPublished(model, publication) ?? (await addVersion(this.#context, model, file, origin))
        registry.notify(model, model.plan.servingNodes)
        return record
      })
    })
  }
}

/** Lists agent-reported versions that are newer than the hub's latest. Ignores versions of deleted EdgeModels. */
export function listUnknownVersions(model: Model, deletions: Deletions): number[] {
  const latest = model.latest?.version ?? 0
  return model.agents
    .all()
    .filter(({ version, digest }) => version > latest && !deletions.hasVersion(model.key, digest))
    .map(({ version }) => version)
}

export async function waitForConfirmation(model: Model): Promise<void> {
  for (let polls = 0; model.mayBeOutdated && polls < CONFIRMATION_POLLS; polls++)
    await sleepUnlessAborted(CONFIRMATION_POLL_MS, model.deleted.signal)
}

export function toPublishParts(blobs: PublisherContext['blobs'], publication: Publication): PublishParts {
  return {
    type: publication.type,
    model: blobs.path(publication.modelDigest),
    manifest: blobs.path(publication.compilationDigest),
    parameters: blobs.path(publication.parametersDigest),
    anomalyThreshold: publication.anomalyThreshold,
    classWeights: publication.classWeights,
    reading: publication.reading,
    nestsWeights: publication.nestsWeights,
    lacksLocalParameters: publication.untrained?.includes(LOCAL_PARAMETERS),
    formResults: publication.formResults,
  }
}

function findPublished({ lineage }: Model, { campaign, round }: Publication): VersionRecord | undefined {
  return lineage.find((version) => version.campaign === campaign && version.round === round)
}

/** With an incomplete history, the new version could reuse an existing version number. */
export function assertHistoryIsComplete(model: Model): void {
  if (!model.isFrozen && !model.mayBeOutdated) return
  const cause = model.pending?.message ?? 'the hub has not compared its versions with the EdgeModel yet'
  throw new RequestError('unavailable', 'ModelRecovering', `no version can be published now: ${cause}`)
}
