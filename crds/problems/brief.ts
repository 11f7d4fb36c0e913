// The few words that the ATTENTION column says about a problem.
import { countOf } from '#util/text/count.ts'
import { truncateMiddle } from '#util/text/shorten.ts'
import type { EdgeModelStatus } from '../edge-model/edge-model.ts'
import type { ParticipantDetails, ProblemDetails } from './details.ts'

/** The details of the condition or node, and parts of the object. */
export interface BriefFacts
  extends ProblemDetails, ParticipantDetails, Pick<EdgeModelStatus, 'rollout' | 'unlistedAgents'> {
  /** The type of the condition. */
  type?: string | undefined
  /** Whether the status may omit nodes without counting them. */
  isCutOff?: boolean
  model?: string | undefined
  dataset?: string | undefined
}

/**
 * Empty words hide the problem. Without a brief, the column shows the reason as words, unless its severity is Info.
 * The brief of a node has the placeholder {node}.
 */
export type Brief = string | ((facts: BriefFacts) => string)

const MAX_NAME_LENGTH = 48

/** Turns SourceUnreachable into "source unreachable", and OOMKilled into "OOM killed". */
export const toWords = (reason: string): string =>
  reason
    .replaceAll(/(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/g, ' ')
    .replaceAll(/[A-Z](?=[a-z])/g, (letter) => letter.toLowerCase())

/** Puts the first of `count` nodes in place of {node}. */
export function nameNodes(text: string, first = '', count = 1, isCutOff = false): string {
  const more = count > 1 ? ` (+${countOf(count - 1, 'node')}${isCutOff ? ' or more' : ''})` : ''
  return text.replace('{node}', () => truncateMiddle(first, MAX_NAME_LENGTH)) + more
}
