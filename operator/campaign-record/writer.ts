// Creates and updates CampaignRecords. Every write starts from a fresh read and is conditional on its resourceVersion,
// so concurrent writers and stale caches cannot lose rounds.
import { buildRecord, closeRecord, type Progress } from '#crds/campaign-record/build.ts'
import type { CampaignRecordSpec } from '#crds/campaign-record/campaign-record.ts'
import { getRecordName } from '#crds/campaign-record/identity.ts'
import { RECORD_FORMAT_VERSION } from '#crds/campaign-record/limits.ts'
import { API_VERSION, CAMPAIGN_LABEL } from '#crds/common/names.ts'
import type { Clock } from '#util/clock.ts'
import type { HubClient } from '../hub-client/hub-client.ts'
import type { KubeClient } from '../kube/api.ts'
import type { ReadonlyCache } from '../kube/cache.ts'
import { equalValues } from '../kube/compare.ts'
import type { ObjectMeta, ObjectRef, OwnerReference } from '../kube/types.ts'
import { hasEnded } from '../runtime/views.ts'
import { campaignRecords, edgeModels } from '../runtime/custom-resources.ts'
import type {
  CampaignRecordResource,
  EdgeModelResource,
  FederatedRoundResource,
} from '../runtime/custom-resources.ts'
import { hasGaps, readProgress } from './progress.ts'

export const WRITE_INTERVAL_MS = 30_000

export interface WriterContext {
  readonly client: KubeClient
  readonly hub: HubClient
  readonly models: ReadonlyCache<EdgeModelResource>
  readonly clock: Clock
}

/** A Deleted record is not final: the hub may have further rounds, or a restore may bring back the completed campaign. */
export const isFinal = ({
  outcome,
  formatVersion,
}: Pick<CampaignRecordSpec, 'outcome' | 'formatVersion'>): boolean =>
  outcome === 'Completed' || outcome === 'Failed' || formatVersion > RECORD_FORMAT_VERSION

export const getRecordRef = (
  campaign: Parameters<typeof getRecordName>[0] & { metadata: ObjectRef },
): ObjectRef => ({
  namespace: campaign.metadata.namespace,
  name: getRecordName(campaign),
})

export class RecordWriter {
  readonly #context: WriterContext

  constructor(context: WriterContext) {
    this.#context = context
  }

  /**
   * Brings the campaign's record up to date. Returns the milliseconds to wait if it was written too recently.
   * @param source `status` if the hub cannot be asked and the write cannot wait
   */
  async write(
    campaign: FederatedRoundResource,
    source: 'hub' | 'status' = 'hub',
  ): Promise<number | undefined> {
    const { client, clock } = this.#context
    const existing = await client.get(campaignRecords, getRecordRef(campaign))
    const isLast = hasEnded(campaign) || campaign.metadata.deletionTimestamp !== undefined
    if (!(existing ? mayUpdate(existing.spec, isLast) : this.#mayCreate(campaign))) return undefined
    const waitMs = existing && !isLast ? getWait(Date.parse(existing.spec.updatedAt), clock.now()) : 0
    if (waitMs > 0) return waitMs
    const progress =
      source === 'hub'
        ? await this.#read(campaign, existing?.spec, isLast)
        : { nowMs: clock.now(), rounds: [] }
    const spec = buildRecord(campaign, progress, existing?.spec)
    if (existing) await this.#replace(existing, spec)
    else if (spec.rounds.length > 0 || hasEnded(campaign)) await this.#create(campaign, spec)
    return undefined
  }

  /** Ends the record, if any, of a campaign that no longer exists, with the rounds that the hub still has. */
  async close(ref: ObjectRef): Promise<void> {
    const { client, hub, clock } = this.#context
    const existing = await client.get(campaignRecords, ref)
    if (!existing || !mayComplete(existing.spec)) return
    const previous = existing.spec
    const classNames = this.#getClassNames(ref.namespace, previous.campaign.model)
    const request = {
      uid: previous.campaign.uid,
      namespace: ref.namespace,
      nowMs: clock.now(),
      classNames,
      previous,
      isFinal: true,
    }
    await this.#replace(existing, closeRecord(previous, await readProgress(hub, request)))
  }

  /** Links the record to its EdgeModel again, after a restore has removed the reference or changed the model's UID. */
  async adopt(ref: ObjectRef): Promise<void> {
    const existing = await this.#context.client.get(campaignRecords, ref)
    if (existing) await this.#replace(existing, existing.spec)
  }

  /** Returns the owner references with the current EdgeModel, or undefined if they need no change. */
  findNewOwners(
    { namespace, ownerReferences = [] }: ObjectMeta,
    model: string | undefined,
  ): OwnerReference[] | undefined {
    const { name, uid } = this.#findModel(namespace, model)?.metadata ?? {}
    if (name === undefined || uid === undefined || ownerReferences.some((owner) => owner.uid === uid))
      return undefined
    const others = ownerReferences.filter(({ kind }) => kind !== edgeModels.kind)
    return [...others, { apiVersion: API_VERSION, kind: edgeModels.kind, name, uid }]
  }

  /** A record that was pruned or deleted stays so. One that would outlive its deleted EdgeModel is not created. */
  #mayCreate({ metadata, spec, status }: FederatedRoundResource): boolean {
    if (status?.record !== undefined) return false
    if (metadata.deletionTimestamp === undefined || !spec.modelRef) return true
    return this.#findModel(metadata.namespace, spec.modelRef.name) !== undefined
  }

  #read(
    { metadata, spec }: FederatedRoundResource,
    previous: CampaignRecordSpec | undefined,
    isLast: boolean,
  ): Promise<Progress> {
    const { hub, clock } = this.#context
    const campaign = { uid: previous?.campaign.uid ?? metadata.uid ?? '', namespace: metadata.namespace }
    const classNames = this.#getClassNames(metadata.namespace, spec.modelRef?.name)
    return readProgress(hub, { ...campaign, nowMs: clock.now(), classNames, previous, isFinal: isLast })
  }

  async #create(campaign: FederatedRoundResource, spec: CampaignRecordSpec): Promise<void> {
    const named = { ...getRecordRef(campaign), labels: { [CAMPAIGN_LABEL]: campaign.metadata.name } }
    const metadata = { ...named, ownerReferences: this.findNewOwners(named, spec.campaign.model) }
    const { apiVersion, kind } = campaignRecords
    await this.#context.client.create(campaignRecords, { apiVersion, kind, metadata, spec })
  }

  async #replace(existing: CampaignRecordResource, spec: CampaignRecordSpec): Promise<void> {
    const ownerReferences = this.findNewOwners(existing.metadata, spec.campaign.model)
    const isSame = equalValues({ ...spec, updatedAt: existing.spec.updatedAt }, existing.spec)
    if (isSame && !ownerReferences) return
    const metadata = { ...existing.metadata, ...(ownerReferences && { ownerReferences }) }
    await this.#context.client.replace(campaignRecords, { ...existing, metadata, spec })
  }

  #findModel(namespace: string | undefined, name: string | undefined): EdgeModelResource | undefined {
    const model = name === undefined ? undefined : this.#context.models.get({ namespace, name })
    return model?.metadata.deletionTimestamp === undefined ? model : undefined
  }

  #getClassNames(namespace: string | undefined, model: string | undefined): string[] | undefined {
    return this.#findModel(namespace, model)?.spec.outputs?.[0]?.classes
  }
}

/** A final record that was written while the hub was down lacks the rounds that the status did not have. */
function mayComplete(record: CampaignRecordSpec): boolean {
  return record.formatVersion <= RECORD_FORMAT_VERSION && (!isFinal(record) || hasGaps(record))
}

/** A stale view of a running campaign must not reopen a record that its deletion has ended. */
function mayUpdate(record: CampaignRecordSpec, isLast: boolean): boolean {
  return !isFinal(record) && (isLast || record.outcome === 'Running')
}

/** A write in the future means that a clock was wrong, and is ignored. */
export function getWait(writtenMs: number, nowMs: number): number {
  const waitMs = writtenMs + WRITE_INTERVAL_MS - nowMs
  return waitMs > 2 * WRITE_INTERVAL_MS ? 0 : waitMs
}
