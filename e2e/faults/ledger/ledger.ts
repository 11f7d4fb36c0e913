/*
 * Records what each participant sent in one round and which responses it received. The hub's responses are binding. A
 * controller's acknowledgment is binding only if the node sent a single update, because the controller may lose its
 * disk. If a node sends several updates, two controllers may acknowledge different ones. The hub must then merge
 * exactly one.
 */
import { RoundState_Phase, type CampaignState } from '#federation/wire/generated/tributary.ts'
import type { UploadOutcome } from '#federation/wire/transfer/upload.ts'
import type { Entry, Finding } from './oracle.ts'
import { HUB } from './topology.ts'

interface Account {
  readonly sent: Set<string>
  /** Maps each digest to the servers that acknowledged it. */
  readonly acknowledged: Map<string, Set<string>>
  /** Digests that the hub permanently rejected. */
  readonly refused: Set<string>
  /** Rejections from edge controllers. A rejection is valid only if the update was merged through another server. */
  readonly doubts: string[]
  gaveUp: boolean
}

export interface Answer {
  readonly outcome: UploadOutcome
  /** Name of the hub or edge controller that responded. */
  readonly by: string
}

export class Ledger {
  readonly #accounts: readonly Account[]
  readonly #invalidResponses: string[] = []
  #firstBy: string | undefined

  constructor(participants: number) {
    this.#accounts = Array.from({ length: participants }, () => ({
      sent: new Set<string>(),
      acknowledged: new Map<string, Set<string>>(),
      refused: new Set<string>(),
      doubts: [],
      gaveUp: false,
    }))
  }

  /** The oracle's input, indexed by participant. */
  get entries(): readonly Entry[] {
    return this.#accounts.map(toEntry)
  }

  /** The server that sent the first acknowledgment, if any. */
  get firstAcknowledgedBy(): string | undefined {
    return this.#firstBy
  }

  get acknowledgedByHub(): boolean {
    return this.getAckedByHub().length > 0
  }

  sent(participant: number, digest: string): void {
    this.#getAccount(participant).sent.add(digest)
  }

  /** Records that the participant reported a training failure. */
  gaveUp(participant: number): void {
    this.#getAccount(participant).gaveUp = true
  }

  recordResponse(participant: number, digest: string, { outcome, by }: Answer): void {
    const account = this.#getAccount(participant)
    const formatResponse = (text: string): string => `participant ${participant}, by ${by}: ${text}`
    switch (outcome.kind) {
      case 'accepted':
        this.#firstBy ??= by
        account.acknowledged.getOrInsertComputed(digest, () => new Set()).add(by)
        break
      case 'late':
        if (by === HUB) account.refused.add(digest)
        else account.doubts.push(formatResponse(outcome.detail))
        break
      case 'refused': {
        if (by === HUB) account.refused.add(digest)
        const text = formatResponse(`${outcome.reason}: ${outcome.detail}`)
        // This rejection is valid only if it names both the rejected and the accepted digest.
        if (outcome.reason === 'OtherBytesAccepted' && hasBothDigests(outcome.detail, digest)) break
        if (by === HUB || !CONTROLLER_REJECTIONS.has(outcome.reason)) this.#invalidResponses.push(text)
        else account.doubts.push(text)
      }
    }
  }

  /** Returns the responses that violate the protocol. `counted` lists the participants whose update was merged. */
  findInvalidResponses(counted: ReadonlySet<number>): string[] {
    const doubts = this.#accounts.flatMap(({ sent, doubts: own }, participant) =>
      sent.size === 1 && !counted.has(participant) ? own : [],
    )
    return [...this.#invalidResponses, ...doubts]
  }

  /** Finds updates that the hub acknowledged but no longer lists. Collect `acknowledged` before fetching the state. */
  findLostUpdates(
    { current, participants }: CampaignState,
    round: number,
    nameOf: (participant: number) => string,
    acknowledged = this.getAckedByHub(),
  ): Finding[] {
    if (current?.round !== round || current.phase !== RoundState_Phase.COLLECTING) return []
    const known = new Set(participants.filter((one) => one.updateAccepted).map(({ node }) => node))
    return acknowledged
      .map(nameOf)
      .filter((name) => !known.has(name))
      .map((name) => ({ kind: 'lost', detail: `${name}: acknowledged, then unknown` }))
  }

  /** Finds nodes for which the hub acknowledged two different updates. */
  findConflictingAcks(): Finding[] {
    return this.#accounts.flatMap(({ acknowledged }, participant) => {
      const byHub = [...acknowledged].filter(([, by]) => by.has(HUB)).map(([digest]) => digest)
      const detail = `participant ${participant}: ${byHub.join(' and ')} were both acknowledged`
      return byHub.length > 1 ? [{ kind: 'otherBytes' as const, detail }] : []
    })
  }

  getAckedByHub(): number[] {
    return this.#accounts.flatMap(({ acknowledged }, participant) =>
      [...acknowledged.values()].some((by) => by.has(HUB)) ? [participant] : [],
    )
  }

  #getAccount(participant: number): Account {
    const account = this.#accounts[participant]
    if (!account)
      throw new Error(`unknown participant ${participant}: the ledger has ${this.#accounts.length}`)
    return account
  }
}

/** A controller may send these rejections if it does not know the round, or if another server has the update. */
const CONTROLLER_REJECTIONS = new Set(['NotThisParticipant', 'UnknownRound'])

function toEntry({ sent, acknowledged, refused, gaveUp }: Account): Entry {
  const isHonest = sent.size === 1 && !gaveUp
  const binding = [...acknowledged].filter(([, by]) => isHonest || by.has(HUB))
  return {
    sent,
    refused,
    acknowledged: new Set(binding.map(([digest]) => digest)),
    owed: acknowledged.size > 0 && !gaveUp,
  }
}

function hasBothDigests(detail: string, digest: string): boolean {
  const named = new Set(detail.match(/sha256:[0-9a-f]{64}/g))
  return named.has(digest) && named.size === 2
}
