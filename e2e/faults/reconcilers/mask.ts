// Masks values that differ between runs (namespace, lane, UIDs, timestamps, name hashes) for comparison.

export interface Mask {
  namespace: string
  lane: string
}

const TIME = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z/g
const UNIX_MS = /(?<=UnixMs":)\d+/g
const UID = /[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g
/** In the name of a pod or a CampaignRecord. */
const NAME_HASH = /digits-([0-9a-f]{12}|[0-9a-f]{8})/g
/** The name of a model's record of trained samples is a hash of its UID. */
const HISTORY = /(?<=\.history\/|"value":")[0-9a-f]{64}/g
/** Hashes of `spec.hierarchy`. They differ between runs, because that field may contain a generated node name. */
const HIERARCHY_HASH = /(?<="hierarchy":")[0-9a-f]{8}|(?<=\/settings-hash":")[0-9a-f]{8}/g

export function applyMask(text: string, { namespace, lane }: Mask): string {
  return text
    .replaceAll(namespace, '<namespace>')
    .replaceAll(`-${lane}`, '')
    .replaceAll(TIME, '<time>')
    .replaceAll(UNIX_MS, '0')
    .replaceAll(UID, '<uid>')
    .replaceAll(HISTORY, '<history>')
    .replaceAll(HIERARCHY_HASH, '<hash>')
    .replaceAll(NAME_HASH, 'digits-<hash>')
}
