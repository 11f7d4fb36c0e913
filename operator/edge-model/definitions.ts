// Remembers the inputs and outputs that the hub has accepted. The hub rejects every change of them, so the operator
// knows its verdict in advance: a changed EdgeModel is never Ready, and no training pod gets its settings.
import { describeDataChange } from '#federation/coordinator/plan/data-change.ts'
import type { ModelPlan } from '#federation/wire/generated/tributary.ts'
import { toKey, type ObjectRef } from '#operator/kube/types.ts'
import { memoize } from '#util/memoize.ts'
import type { EdgeModel } from '../runtime/types.ts'
import { serializeDataSpec } from './data-spec.ts'

const serialize = memoize(serializeDataSpec)

export class Definitions {
  readonly #accepted = new Map<string, Pick<ModelPlan, 'uid' | 'data'>>()

  record({ namespace, name, uid, data }: ModelPlan): void {
    this.#accepted.set(toKey({ namespace, name }), { uid, data })
  }

  forget(ref: ObjectRef): void {
    this.#accepted.delete(toKey(ref))
  }

  describeChange(model: EdgeModel): string | undefined {
    const accepted = this.#accepted.get(toKey(model))
    return accepted?.uid === model.uid ? describeDataChange(accepted.data, serialize(model.spec)) : undefined
  }
}
