// Of a whole fleet that fails only some nodes have the message of their failure, the others its reason alone: all messages would not fit
// into one answer, and people read a few. Which nodes these are depends on the names of those that fail, so that a status does not flicker.

interface NodeState {
  readonly node: string
  readonly failureReason: string
  readonly failureMessage: string
}

const MAXIMUM_MESSAGES = 50
const MAXIMUM_LENGTH = 512

export function withFewMessages<State extends NodeState>(states: readonly State[]): State[] {
  const failing = states.filter(({ failureReason }) => failureReason !== '').map(({ node }) => node)
  const explained = new Set(failing.sort().slice(0, MAXIMUM_MESSAGES))
  return states.map((state) => {
    const failureMessage = explained.has(state.node) ? state.failureMessage.slice(0, MAXIMUM_LENGTH) : ''
    return failureMessage === state.failureMessage ? state : { ...state, failureMessage }
  })
}
