// Applies the site's allow-list to what it sends, and removes from what it receives. Pure.
import {
  AgentReport,
  type Assignment,
  type DesiredModels,
  DistributionService,
  ParticipantMessage,
  ParticipationService,
  RecoveryService,
  SiteMessage,
  SitesService,
  VersionPiece,
} from '#federation/wire/generated/tributary.ts'
import { UPLOAD_HEADERS } from '#federation/wire/protocol.ts'
import { AGENT_REPORT, REPLIES, SITE_MESSAGE, UPLOAD, VERSION_PIECE } from '../disclosure/fields.ts'
import type { SiteWording } from '../disclosure/wording.ts'

interface Outgoing {
  readonly kind: string
  readonly round?: number | undefined
  readonly message: unknown
}

const OTHER_CALLS = {
  [SitesService.attend.path]: { kind: 'status', rule: SITE_MESSAGE, type: SiteMessage },
  [RecoveryService.uploadVersion.path]: { kind: 'version', rule: VERSION_PIECE, type: VersionPiece },
  [DistributionService.follow.path]: { kind: 'serving', rule: AGENT_REPORT, type: AgentReport },
}

/** Throws for a method or a message that is not covered, so that nothing new leaves a site by accident. */
export function filterOutgoing(method: string, message: unknown, wording: SiteWording): Outgoing {
  if (method === ParticipationService.participate.path)
    return filterReply(message as ParticipantMessage, wording)
  const [, call] = Object.entries(OTHER_CALLS).find(([path]) => path === method) ?? []
  const sent = call?.rule(message as never, wording)
  if (!call || !sent) throw new Error(`this process of a site does not call ${method}`)
  return { kind: call.kind, message: call.type.create(sent) }
}

function filterReply({ kind }: ParticipantMessage, wording: SiteWording): Outgoing {
  const value = kind && REPLIES[kind.$case](kind.value as never, wording)
  if (!kind || !value) throw new Error(`the owner was not told that this campaign sends ${kind?.$case}`)
  return {
    kind: kind.$case,
    round: 'round' in kind.value ? kind.value.round : undefined,
    message: ParticipantMessage.create({ kind: { $case: kind.$case, value } }),
  }
}

/** Throws unless the campaign's topics cover the upload with these headers. */
export function checkUpload(headers: object, { topics }: SiteWording): void {
  for (const [name, topic] of Object.entries(UPLOAD)) {
    const header = UPLOAD_HEADERS[name as keyof typeof UPLOAD]
    if (header in headers && !(topic && topics.includes(topic)))
      throw new Error(`the owner was not told that this campaign sends ${header}`)
  }
}

/** Returns the upload's kind for the log. Throws if it lacks the masks that the owner was promised. */
export function classifyUpload(isMasked: boolean, { topics }: SiteWording): string {
  if (!isMasked && topics.includes('masking'))
    throw new Error('the owner was told that this campaign masks its updates')
  if (topics.includes('histograms')) return isMasked ? 'maskedHistograms' : 'histograms'
  return isMasked ? 'maskedUpdate' : 'update'
}

/** Removes the addresses of edge controllers. With them, the hub could make a site connect to its own network. */
export function filterIncoming(method: string, message: unknown): unknown {
  if (method === DistributionService.follow.path) {
    const desired = message as DesiredModels
    return { ...desired, models: desired.models.map((model) => ({ ...model, mirror: undefined })) }
  }
  if (method !== ParticipationService.participate.path) return message
  const { kind, ...assignment } = message as Assignment
  const idle = { $case: 'idle', value: { reason: 'ZonesNotSupported' } }
  return { ...assignment, kind: kind?.$case === 'parent' ? idle : kind, wanted: undefined }
}
