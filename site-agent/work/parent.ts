// How a site's child processes reach their parent and each other.
import type { AgentRules } from '../collection/rules.ts'

/** Relative to the state directory, because an absolute path could exceed the 107-byte limit of a socket's path. */
export const AGENT_SOCKET = 'agent.sock'

/** The parent keeps the last message of each child. */
export function tellParent(message: string | object): void {
  // The callback swallows the error that occurs if the parent has just been killed.
  if (process.connected) process.send?.(message, () => undefined)
}

export function tellParentEvery(intervalMs: number, getMessage: () => object): void {
  setInterval(() => tellParent(getMessage()), intervalMs).unref()
}

/** Buffers the parent's newest rules until the job subscribes with `follow`. */
export class RulesInbox {
  #newest: AgentRules | undefined
  #listener: ((rules: AgentRules) => void) | undefined

  put(rules: AgentRules): void {
    this.#newest = rules
    this.#listener?.(rules)
  }

  follow(listener: (rules: AgentRules) => void): void {
    this.#listener = listener
    if (this.#newest) listener(this.#newest)
  }
}
