// Ranks model records that share a name. Duplicates occur when a restored volume has deleted models. Pure.
import type { Model } from '../models/stored-model.ts'

/** Sorts by ascending precedence: plan order, then how recently the object existed, then the latest version. */
export function compareByPrecedence(a: Model, b: Model): number {
  const existedUntil = ({ history }: Model): number => history.record.orphanedAtMs ?? Number.MAX_SAFE_INTEGER
  return (
    a.planSerial - b.planSerial ||
    existedUntil(a) - existedUntil(b) ||
    (a.latest?.version ?? 0) - (b.latest?.version ?? 0)
  )
}

/** Finds a record to adopt: the record that the EdgeModel names, or else the highest-ranked record. */
export function findEarlierRecord(model: Model, all: readonly Model[]): Model | undefined {
  const records = all.filter((each) => each.key === model.key && each !== model && each.latest)
  const { discard, uid, adopt } = model.known.reported
  const named = [discard, uid, adopt].flatMap((each) => records.filter(({ signedUid }) => signedUid === each))
  return named[0] ?? records.sort(compareByPrecedence).at(-1)
}
