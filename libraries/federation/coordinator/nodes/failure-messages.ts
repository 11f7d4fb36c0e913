// Keeps the failure messages of only a few nodes, because one response cannot hold a message for every node. All nodes
// keep their failure reason. Nodes are chosen by name so that the status does not flicker.

interface NodeState {
  readonly node: string
  readonly failureReason: string
  readonly failureMessage: string
}

const MAX_MESSAGES = 50
const MAX_LENGTH = 512

export function limitFailureMessages<State extends NodeState>(states: readonly State[]): State[] {
  const failing = states.filter(({ failureReason }) => failureReason !== '').map(({ node }) => node)
  const explained = new Set(failing.sort().slice(0, MAX_MESSAGES))
  return states.map((state) => {
    const failureMessage = explained.has(state.node) ? state.failureMessage.slice(0, MAX_LENGTH) : ''
    return failureMessage === state.failureMessage ? state : { ...state, failureMessage }
  })
}
