// Resolves an edgemodel:// source to a version of another model on this hub.
import { ModelRejectedError } from '#federation/coordinator/compiler.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { modelKey } from '../../recovery/inventory.ts'
import { SourceUnreachableError } from '../source.ts'
import type { Model } from '../stored-model.ts'

export interface PromotionSource {
  readonly namespace: string
  readonly name: string
  readonly version: number
}

/** Returns undefined for any other scheme. */
export function parsePromotionUri(storageUri: string, ownNamespace: string): PromotionSource | undefined {
  const [, namespace = ownNamespace, name, version] =
    /^edgemodel:\/\/(?:([^/:]+)\/)?([^/:]+):(\d+)$/.exec(storageUri) ?? []
  return name === undefined ? undefined : { namespace, name, version: Number(version) }
}

/** The error is the same for a model that does not exist and for one that does not allow the namespace. */
export function findPromotedVersion(
  wanted: PromotionSource,
  namespace: string,
  findModel: (key: string) => Model | undefined,
): VersionRecord {
  const key = modelKey(wanted)
  const model = findModel(key)
  if (!model || !isReadable(model, namespace)) {
    const denial = `, or its spec.promotion.allowedNamespaces does not list ${namespace}`
    const message = `EdgeModel ${key} does not exist${wanted.namespace === namespace ? '' : denial}`
    throw new SourceUnreachableError('PromotionUnavailable', message)
  }
  const isWanted = ({ version }: VersionRecord): boolean => version === wanted.version
  const version = model.versions.find(isWanted)
  if (version) return version
  const missing = `EdgeModel ${key} has no version ${wanted.version}`
  if (!model.pruned.some(isWanted)) throw new SourceUnreachableError('VersionNotFound', missing)
  throw new ModelRejectedError('VersionPruned', `${missing} any more: its revisionHistoryLimit has pruned it`)
}

/** A restored volume may have a permission that was withdrawn since, so it counts only once the operator confirms it. */
function isReadable({ plan, isActive, mayBeOutdated, history }: Model, namespace: string): boolean {
  if (!isActive || mayBeOutdated || history.record.orphanedAtMs !== undefined) return false
  return plan.namespace === namespace || plan.promotion?.allowedNamespaces.includes(namespace) === true
}
