// Remembers the last state sent for each model and campaign, so that the next response contains only changed nodes.
// After a restart or a lost response, the operator's state differs, so the operator gets all nodes.
import { isDeepStrictEqual } from 'node:util'
import type { StateChanges } from '#federation/wire/generated/tributary.ts'

interface NodeState {
  readonly node: string
}

interface Snapshot {
  readonly version: string
  readonly states: ReadonlyMap<string, NodeState>
  readonly asked: readonly string[]
}

type StateDiff<State> = Pick<StateChanges, 'version' | 'whole' | 'gone'> & {
  readonly changed: State[]
  readonly asked: readonly string[]
}

export class StateDiffer {
  readonly #instance: string
  readonly #last = new WeakMap<object, Snapshot>()
  #sequence = 0

  /** `instance` is the unique ID of this hub process. */
  constructor(instance: string) {
    this.#instance = instance
  }

  /**
   * Returns the changes to a model or campaign since the operator's `version`. Do not mutate `states` afterwards.
   * `asked` lists the nodes of the current attempt. It must be the same array throughout that attempt.
   */
  diff<State extends NodeState>(
    subject: object,
    version: string,
    { states, asked = [] }: { states: readonly State[]; asked?: readonly string[] | undefined },
  ): StateDiff<State> {
    const last = this.#last.get(subject)
    const known = last?.version === version ? last : undefined
    const next = {
      version: `${this.#instance}/${(this.#sequence += 1)}`,
      states: new Map(states.map((state) => [state.node, state])),
      asked,
    }
    this.#last.set(subject, next)
    return {
      version: next.version,
      whole: known === undefined,
      changed: states.filter((state) => !isSame(known?.states.get(state.node), state)),
      gone: [...(known?.states.keys() ?? [])].filter((node) => !next.states.has(node)),
      asked: known?.asked === asked ? [] : asked,
    }
  }

  /** Frees the snapshot of a rarely read model or campaign. The next response contains all nodes. */
  forget(subject: object): void {
    this.#last.delete(subject)
  }
}

/** Compares by identity first, which settles nearly all fields. */
function isSame(before: NodeState | undefined, state: NodeState): boolean {
  // A removed field is also a change.
  if (!before || Object.keys(before).length !== Object.keys(state).length) return false
  for (const name in state) {
    const field = name as keyof NodeState
    if (before[field] !== state[field] && !isDeepStrictEqual(before[field], state[field])) return false
  }
  return true
}
