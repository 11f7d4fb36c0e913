// Remembers what the operator was told last of each model and campaign, so that the next answer has only the nodes whose state is another
// since. Whoever names any other version is told of all nodes: after a restart of either side, or when an answer was lost.
import type { StateChanges } from '#federation/wire/generated/tributary.ts'

interface NodeState {
  readonly node: string
}

interface Answer {
  readonly version: string
  readonly states: ReadonlyMap<string, NodeState>
  readonly asked: readonly string[]
}

type Changes<State> = Pick<StateChanges, 'version' | 'whole' | 'gone'> & {
  readonly changed: State[]
  readonly asked: readonly string[]
}

export class Told {
  readonly #process: string
  readonly #last = new WeakMap<object, Answer>()
  #answers = 0

  /** @param process a name that no other hub process has */
  constructor(process: string) {
    this.#process = process
  }

  /**
   * What differs from the version that the operator has.
   * @param subject the model or campaign
   * @param states of all its nodes, which do not change afterwards
   * @param asked nodes of the current attempt, the same list as long as it is the same attempt
   */
  since<State extends NodeState>(
    subject: object,
    version: string,
    { states, asked = [] }: { states: readonly State[]; asked?: readonly string[] | undefined },
  ): Changes<State> {
    const last = this.#last.get(subject)
    const known = last?.version === version ? last : undefined
    const next = {
      version: `${this.#process}/${(this.#answers += 1)}`,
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

  /** The next answer has all nodes: for what is looked at so seldom that it is not worth the memory. */
  forget(subject: object): void {
    this.#last.delete(subject)
  }
}

/** A node's state holds texts, numbers and truth values alone. */
function isSame(before: NodeState | undefined, state: NodeState): boolean {
  // A field that has gone is a change, too.
  if (!before || Object.keys(before).length !== Object.keys(state).length) return false
  for (const name in state) {
    const field = name as keyof NodeState
    if (before[field] !== state[field]) return false
  }
  return true
}
