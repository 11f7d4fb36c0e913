// Releases up to 0.3.0 state a problem's details only in its message. These functions read that wording, which can no
// longer change. Callers use them only for a status without the typed field.
import type { ParticipantDetails, ProblemDetails, Rejection } from './details.ts'

export function parseCampaignDetails(message: string): ProblemDetails {
  const [, matching, needed] =
    /\d+ of (\d+) matching nodes can [a-z ]+, a round needs (\d+)/.exec(message) ?? []
  if (matching) return { matchingNodes: Number(matching), requiredUpdates: Number(needed) }
  const [, received, required] = /received (\d+) of (\d+) required updates/.exec(message) ?? []
  return received ? { receivedUpdates: Number(received), requiredUpdates: Number(required) } : {}
}

export const parseParticipantDetails = (message: string): ParticipantDetails => ({
  isOffline: message.includes('been Ready'),
  hasTrainerLog: message.includes('see kubectl '),
})

export const namesDataset = (message: string, dataset: string): boolean => message.includes(` ${dataset}: `)

const REASONS: Partial<Record<string, string>> = {
  'was aborted': 'Aborted',
  'was rejected': 'Rejected',
  'failed on': 'NodesFailed',
}

export function parseRejection(message = ''): Rejection | undefined {
  const [, version, event = '', gate] =
    /^version (\d+) (was \w+(?= by spec)|failed (\w+))/.exec(message) ?? []
  const reason = REASONS[event]
  if (version === undefined) return undefined
  return { version: Number(version), ...(reason ? { reason } : { reason: 'GateFailed', gate }) }
}
