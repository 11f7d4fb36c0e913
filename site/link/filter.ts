// What a site removes from the messages of the shared protocol. Pure.
import {
  type Assignment,
  type AgentReport,
  type EvaluationResult,
  type ServedModel,
  type DesiredModels,
  DistributionService,
  type ParticipantMessage,
  ParticipationService,
  RecoveryService,
  SitesService,
} from '#federation/wire/generated/tributary.ts'
import type { SitePolicy } from '../policy.ts'

/** How much a text may say. */
export interface SiteWording {
  readonly messages: SitePolicy['messages']
  /** The site's own paths, which no text may contain. */
  readonly hidden: readonly string[]
  readonly sendsColumns?: boolean
}

const WITHHELD = "the site's policy withholds the details; its owner finds them in the log of tributary join"
/** Their messages quote only what the center has sent. */
const OF_THE_CENTER = new Set(['AssignmentRejected', 'BlobRefused', 'MaskingRejected', 'UpdateRefused'])

export function limitText(text: string, { messages, hidden }: SiteWording): string {
  if (messages === 'ReasonOnly') return text && WITHHELD
  return hidden
    .toSorted((a, b) => b.length - a.length)
    .reduce((rest, path) => rest.replaceAll(path, '…'), text)
}

/** Throws for a method that is not listed, so that nothing new leaves a site by accident. */
export function filterOutgoing(
  method: string,
  message: unknown,
  wording: SiteWording,
): { kind: string; round?: number | undefined; message: unknown } {
  switch (method) {
    case SitesService.attend.path:
      return { kind: 'status', message }
    case RecoveryService.uploadVersion.path:
      return { kind: 'version', message }
    case DistributionService.follow.path: {
      const report = message as AgentReport
      return {
        kind: 'serving',
        message: { ...report, models: report.models.map((model) => limitServed(model, wording)) },
      }
    }
    case ParticipationService.participate.path: {
      const kind = limitReply((message as ParticipantMessage).kind as Reply, wording)
      return {
        kind: kind.$case,
        round: 'round' in kind.value ? kind.value.round : undefined,
        message: { kind },
      }
    }
    default:
      throw new Error(`a site does not call ${method}`)
  }
}

type Reply = NonNullable<ParticipantMessage['kind']>

function limitReply(reply: Reply, wording: SiteWording): Reply {
  if (reply.$case === 'evaluation') return { ...reply, value: limitEvaluation(reply.value, wording) }
  if (reply.$case !== 'failure' || OF_THE_CENTER.has(reply.value.reason)) return reply
  return { ...reply, value: limitMessage(reply.value, wording) }
}

function limitMessage<Value extends { message: string }>(value: Value, wording: SiteWording): Value {
  return { ...value, message: limitText(value.message, wording) }
}

function limitEvaluation(
  { device, data, columns, ...result }: EvaluationResult,
  wording: SiteWording,
): EvaluationResult {
  const notes = [...new Set(data?.notes.map((note) => limitText(note, wording)))]
  return {
    ...result,
    columns: wording.sendsColumns ? columns : undefined,
    device: device && limitMessage(device, wording),
    data: data && { ...data, notes },
  }
}

function limitServed({ details, failureMessage, ...model }: ServedModel, wording: SiteWording): ServedModel {
  const personal = details?.personal && limitMessage(details.personal, wording)
  return {
    ...model,
    failureMessage: limitText(failureMessage, wording),
    details: details && { ...details, personal },
  }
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
