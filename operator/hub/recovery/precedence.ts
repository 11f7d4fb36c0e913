// The hub can have several records of one name: a restored volume brings back models that were deleted since. Pure.
import type { Model } from '../model.ts'

/** Ascending: a model with a later plan, else the one whose object existed last, else the one that got further. */
export function byPrecedence(a: Model, b: Model): number {
  const existedUntil = ({ history }: Model): number => history.record.orphanedAtMs ?? Number.MAX_SAFE_INTEGER
  return (
    a.planSerial - b.planSerial ||
    existedUntil(a) - existedUntil(b) ||
    (a.latest?.version ?? 0) - (b.latest?.version ?? 0)
  )
}

/** The record that a model may continue: one that its object names, or else the last one. */
export function findEarlier(model: Model, all: readonly Model[]): Model | undefined {
  const records = all.filter((each) => each.key === model.key && each !== model && each.latest)
  const { discard, uid, adopt } = model.known.reported
  const named = [discard, uid, adopt].flatMap((each) => records.filter(({ signedUid }) => signedUid === each))
  return named[0] ?? records.sort(byPrecedence).at(-1)
}
