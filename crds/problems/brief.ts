// Defines a brief, which is the short text that the ATTENTION column shows for a problem.
import { countOf } from '#util/text/count.ts'
import { truncateMiddle } from '#util/text/shorten.ts'
import type { EdgeModelStatus } from '../edge-model/edge-model.ts'
import type { ParticipantDetails, ProblemDetails } from './details.ts'

/** What a brief's text can use: the details of the condition or node, and some fields of the object. */
export interface BriefFacts
  extends ProblemDetails, ParticipantDetails, Pick<EdgeModelStatus, 'rollout' | 'unlistedAgents'> {
  /** The type of the condition. */
  type?: string | undefined
  /** Whether the status may list only some of the affected nodes, because its list has reached the size limit. */
  isCutOff?: boolean
  model?: string | undefined
  dataset?: string | undefined
}

/**
 * A problem's text in the ATTENTION column. An empty string hides the problem. Without a brief, the column shows
 * `toWords(reason)`, or nothing if the severity is Info. The text for a node's problem contains the placeholder {node}.
 */
export type Brief = string | ((facts: BriefFacts) => string)

const MAX_NAME_LENGTH = 48

/** Turns SourceUnreachable into "source unreachable", and OOMKilled into "OOM killed". */
export const toWords = (reason: string): string =>
  reason
    .replaceAll(/(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/g, ' ')
    .replaceAll(/[A-Z](?=[a-z])/g, (letter) => letter.toLowerCase())

/** Replaces {node} with `first`. If `count` is 3, for example, it also appends "(+2 nodes)". */
export function nameNodes(text: string, first = '', count = 1, isCutOff = false): string {
  const more = count > 1 ? ` (+${countOf(count - 1, 'node')}${isCutOff ? ' or more' : ''})` : ''
  return text.replace('{node}', () => truncateMiddle(first, MAX_NAME_LENGTH)) + more
}
