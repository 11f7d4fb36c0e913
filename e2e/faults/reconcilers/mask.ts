// Masks values that differ between runs (namespace, lane, UIDs, timestamps, pod name hashes) for comparison.

export interface Mask {
  namespace: string
  lane: string
}

const TIME = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z/g
const UID = /[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g
const POD_HASH = /digits-[0-9a-f]{12}/g

export function applyMask(text: string, { namespace, lane }: Mask): string {
  return text
    .replaceAll(namespace, '<namespace>')
    .replaceAll(`-${lane}`, '')
    .replaceAll(TIME, '<time>')
    .replaceAll(UID, '<uid>')
    .replaceAll(POD_HASH, 'digits-<hash>')
}
