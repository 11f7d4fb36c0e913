// Derives the advice and the lists of the reasons in status.participants and status.agents from their rows.
import { DESCRIBE_CAMPAIGN, DESCRIBE_SITE } from '../commands.ts'
import { OBSERVED, type ObservedRow } from './observed.ts'
import { OF_AGENTS, OF_PARTICIPANTS } from './reported.ts'
import {
  DELETE_CAMPAIGN_PODS,
  DELETE_POD,
  DESCRIBE_POD,
  type NodeAdvice,
  POD_LOG,
  type Trait,
} from './row.ts'
import type { Advice } from '../advice.ts'

function listObserved(role: 'participant' | 'agent'): Record<string, NodeAdvice> {
  const rows = Object.entries<ObservedRow>(OBSERVED)
  return Object.fromEntries(
    rows.flatMap(([reason, { [role]: advice, traits, brief }]) =>
      advice ? [[reason, { ...advice, traits, brief }]] : [],
    ),
  )
}

export const PARTICIPANT_ADVICE = { ...listObserved('participant'), ...OF_PARTICIPANTS }
export const AGENT_ADVICE = { ...listObserved('agent'), ...OF_AGENTS }

export function listNodeReasons(trait: Trait): string[] {
  const rows = Object.entries({ ...AGENT_ADVICE, ...PARTICIPANT_ADVICE })
  return rows.filter(([, { traits }]) => traits?.includes(trait)).map(([reason]) => reason)
}

/** A campaign's pods are deleted when it ends, except those that a container trainer's message points to. */
export function withoutPod(advice: NodeAdvice): NodeAdvice {
  if (![DESCRIBE_POD, POD_LOG, DELETE_POD, DELETE_CAMPAIGN_PODS].includes(advice.command ?? '')) return advice
  return { ...advice, next: advice.nextWithoutPod ?? advice.next, command: DESCRIBE_CAMPAIGN }
}

/** A site has no Node, pods or logs in the cluster. */
export function atSite(advice: Advice): Advice {
  if ([undefined, DESCRIBE_CAMPAIGN, DESCRIBE_SITE].includes(advice.command)) return advice
  const next = "Ask the site's owner to run tributary site status, and to read the log of tributary join."
  return { severity: advice.severity, cause: advice.cause, next, command: DESCRIBE_SITE }
}
