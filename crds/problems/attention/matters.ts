// Ranks the problems of an object and writes their text for the ATTENTION column.
import { truncate } from '#util/text/shorten.ts'
import { findRow, type Severity } from '../advice.ts'
import { type Brief, type BriefFacts, nameNodes, toWords } from '../brief.ts'
import type { AdvisedProblem } from '../conditions.ts'
import { MAX_ATTENTION } from '../details.ts'
import { findNodeAdvice, groupNodes, type NodeIssues, withoutStartingPods } from '../nodes/groups.ts'
import type { NodeAdvice } from '../nodes/row.ts'
import { findReason, type ReasonKind } from '../problems.ts'

export interface Matter {
  reason: string
  text: string
  severity: Severity
  isOfNodes?: boolean
}

/**
 * Most urgent first. A node's failure outranks the object's own warnings, because those may be old. Offline nodes
 * ('Info of nodes') come last, because they are common.
 */
const ORDER = ['Critical', 'Warning of nodes', 'Warning', 'Info', 'Info of nodes']

/**
 * These reasons outrank all others. HubUnreachable means that the rest of the status is stale, and KeysChanged can be
 * the cause of HubUnreachable. EditIgnored outranks a campaign's failure, which the editing user already knows about.
 * The problems of a campaign's nodes or data only explain why its result was not published.
 */
const FIRST = ['KeysChanged', 'HubUnreachable', 'EditIgnored', 'PublishAnywayIgnored', 'WorseThanBase']

function rank({ reason, severity, isOfNodes }: Matter): number {
  if (!isOfNodes && FIRST.includes(reason)) return FIRST.indexOf(reason) - FIRST.length
  return ORDER.indexOf(isOfNodes ? `${severity} of nodes` : severity)
}

/** If several matters are equally urgent, returns the first of them. */
export const findMostUrgent = (matters: readonly Matter[]): Matter | undefined =>
  matters.toSorted((a, b) => rank(a) - rank(b))[0]

export function formatAttention(matters: readonly Matter[]): string | undefined {
  const first = findMostUrgent(matters)
  return first && truncate(first.text, MAX_ATTENTION)
}

function applyBrief(brief: Brief | undefined, facts: BriefFacts, severity: Severity, words: string): string {
  if (brief === undefined) return severity === 'Info' ? '' : words
  return typeof brief === 'string' ? brief : brief(facts)
}

export function toMatters(
  kind: ReasonKind,
  problems: readonly (AdvisedProblem & { type?: string })[],
  facts: BriefFacts = {},
): Matter[] {
  return problems.flatMap(({ reason, type, details, advice }) => {
    const { severity, brief = findReason(kind, reason)?.brief } = advice
    const text = applyBrief(brief, { ...facts, ...details, type }, severity, toWords(reason))
    return text ? { reason, text, severity } : []
  })
}

export function toNodeMatters(
  issues: NodeIssues,
  table: Readonly<Record<string, NodeAdvice>>,
  facts: BriefFacts = {},
): Matter[] {
  const listed = withoutStartingPods(issues)
  return groupNodes(listed).flatMap(({ reason, nodes }) => {
    const first = listed.find((issue) => issue.reason === reason)
    const { severity = 'Warning', brief } = findNodeAdvice(table, first) ?? {}
    const text = applyBrief(brief, { ...facts, ...first?.details }, severity, `{node}: ${toWords(reason)}`)
    const count = nodes.length + (findRow(facts.unlistedAgents ?? {}, reason) ?? 0)
    return text
      ? { reason, severity, text: nameNodes(text, nodes[0], count, facts.isCutOff), isOfNodes: true }
      : []
  })
}
