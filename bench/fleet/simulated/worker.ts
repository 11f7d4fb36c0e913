// Hosts simulated participants and agents in a child process, so that their load does not delay the measurements.
import tls from 'node:tls'
import { Agent } from './agent.ts'
import { Participant } from './participant.ts'
import type { ParticipantOptions } from './participant.ts'
import type { NodeEvent } from './node-event.ts'

export interface WorkerConfig {
  readonly hub: Omit<ParticipantOptions['hub'], 'readToken'>
  readonly update: ParticipantOptions['update']
}

export type WorkerCommand =
  | { readonly kind: 'place'; readonly place: WorkerConfig }
  | { readonly kind: 'participate'; readonly node: string; readonly campaign: string; readonly token: string }
  | { readonly kind: 'serve'; readonly node: string; readonly token: string }
  | { readonly kind: 'reconnect'; readonly node: string }
  /** Makes all agents report a load failure with a message of this length. */
  | { readonly kind: 'fail'; readonly characters: number }
  | { readonly kind: 'end'; readonly node: string; readonly campaign: string }

const participants = new Map<string, Participant>()
const agents = new Map<string, Agent>()
let place: WorkerConfig | undefined

process.on('message', (command: WorkerCommand) => {
  handleCommand(command)
})
process.on('disconnect', () => process.exit())

function handleCommand(command: WorkerCommand): void {
  switch (command.kind) {
    case 'place':
      place = command.place
      shareTlsContext(place.hub.authority)
      return
    case 'participate': {
      const { node, campaign, token } = command
      const task = { ...getConfig(), hub: endpoint(token), node, campaign, emit }
      participants.set(`${campaign} ${node}`, new Participant(task))
      return
    }
    case 'serve':
      agents.set(command.node, new Agent({ node: command.node, hub: endpoint(command.token), emit }))
      return
    case 'reconnect':
      agents.get(command.node)?.reconnect()
      return
    case 'fail':
      for (const agent of agents.values()) agent.fail(command.characters)
      return
    case 'end': {
      const key = `${command.campaign} ${command.node}`
      participants.get(key)?.stop()
      participants.delete(key)
      return
    }
  }
}

/** Shares one TLS context: creating one per connection would take a third of this process's CPU time. */
function shareTlsContext(ca: string): void {
  const context = tls.createSecureContext({ ca })
  tls.createSecureContext = () => context
}

function emit(event: Omit<NodeEvent, 'atMs'>): void {
  process.send?.({ ...event, atMs: Date.now() } satisfies NodeEvent)
}

function getConfig(): WorkerConfig {
  if (!place) throw new Error('the first command must be "place"')
  return place
}

function endpoint(token: string): ParticipantOptions['hub'] {
  return { ...getConfig().hub, readToken: () => Promise.resolve(token) }
}
