// A worker process that hosts many simulated participants and agents, so that their load does not delay the measuring
// process. The parent sends start and stop commands and receives events.
import tls from 'node:tls'
import { Agent } from './agent.ts'
import { Participant } from './participant.ts'
import type { Task } from './participant.ts'
import type { Said } from './said.ts'

export interface Place {
  readonly hub: Omit<Task['hub'], 'readToken'>
  readonly update: Task['update']
}

export type Order =
  | { readonly kind: 'place'; readonly place: Place }
  | { readonly kind: 'participate'; readonly node: string; readonly campaign: string; readonly token: string }
  | { readonly kind: 'serve'; readonly node: string; readonly token: string }
  /** Makes all agents report a load failure with a message of this length. */
  | { readonly kind: 'fail'; readonly characters: number }
  | { readonly kind: 'end'; readonly node: string; readonly campaign: string }

const participants = new Map<string, Participant>()
const agents: Agent[] = []
let place: Place | undefined

process.on('message', (order: Order) => {
  obey(order)
})
process.on('disconnect', () => process.exit())

function obey(order: Order): void {
  switch (order.kind) {
    case 'place':
      place = order.place
      shareTlsContext(place.hub.authority)
      return
    case 'participate': {
      const { node, campaign, token } = order
      const task = { ...here(), hub: endpoint(token), node, campaign, say }
      participants.set(`${campaign} ${node}`, new Participant(task))
      return
    }
    case 'serve':
      agents.push(new Agent({ node: order.node, hub: endpoint(order.token), say }))
      return
    case 'fail':
      for (const agent of agents) agent.fail(order.characters)
      return
    case 'end': {
      const key = `${order.campaign} ${order.node}`
      participants.get(key)?.stop()
      participants.delete(key)
      return
    }
  }
}

/** All connections trust the same CA. A TLS context per connection would take a third of this process's CPU time. */
function shareTlsContext(ca: string): void {
  const context = tls.createSecureContext({ ca })
  tls.createSecureContext = () => context
}

function say(said: Omit<Said, 'atMs'>): void {
  process.send?.({ ...said, atMs: Date.now() } satisfies Said)
}

function here(): Place {
  if (!place) throw new Error('the first command must be "place"')
  return place
}

function endpoint(token: string): Task['hub'] {
  return { ...here().hub, readToken: () => Promise.resolve(token) }
}
