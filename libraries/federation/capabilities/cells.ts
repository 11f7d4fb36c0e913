// The kinds of cells in the table of capabilities. A cell says what happens if one program lacks the capability.
import type {
  AggregatorHello,
  CampaignState,
  ModelState,
  ParticipantHello,
} from '../wire/generated/tributary.ts'

export type Program = 'operator' | 'hub' | 'controller' | 'pod' | 'agent' | 'fetcher' | 'collector' | 'site'

export interface Messages {
  CampaignState: CampaignState
  ModelState: ModelState
  ParticipantHello: ParticipantHello
  AggregatorHello: AggregatorHello
}

export interface Cell {
  /** Markdown for the compatibility matrix. */
  readonly without: string
  /** Tests a message of that program for the capability. */
  readonly has?: (peer: never) => boolean
  readonly flag?: { readonly message: keyof Messages; readonly field: PropertyKey }
}

/** A cell is only a sentence if no newer program checks for the capability. */
export type Row = { since: string; feature: string } & Partial<Record<Program, Cell | string>>

/** Adds the boolean with which the program announces the capability. */
export function flag<Name extends keyof Messages, Outcome extends Cell>(
  message: Name,
  field: keyof Messages[Name],
  outcome: Outcome,
): Outcome & { has: (peer: Messages[Name]) => boolean } {
  return { ...outcome, flag: { message, field }, has: (peer) => peer[field] === true }
}

type HubOutdated = { status: 'False' | 'Unknown'; reason: 'HubOutdated'; message: string }

export function reports(
  type: string,
  status: HubOutdated['status'],
  lack: string,
): Cell & { condition: HubOutdated } {
  const message = `the hub runs an older release that ${lack}`
  const condition = { status, reason: 'HubOutdated', message } as const
  return { without: `\`${type}\` is \`${status}\` with \`HubOutdated\`.`, condition }
}

type Failing = Cell & { failure: { reason: string; message: string } }

export function failsNode(reason: string, cause: string): Failing {
  const message = `${cause}: upgrade the edge image`
  return { without: `The node gets no work and fails with \`${reason}\`.`, failure: { reason, message } }
}

export function bypassesZone(reason: string, work: string): Failing {
  const message = `the edge controller's release cannot ${work}, so the zone's nodes use the hub: upgrade the edge image`
  return {
    without: `The zone reports \`${reason}\`, and its nodes use the hub.`,
    failure: { reason, message },
  }
}
