// What a process of a site may tell the center, and how much its texts may say. Pure.
import { findSplitProblem } from '#federation/wire/reports/released-messages.ts'
import type { SitePolicy } from '../policy.ts'
import type { Topic } from './topics.ts'

export interface SiteWording {
  readonly messages: SitePolicy['messages']
  /** The site's own paths, which no text may contain. */
  readonly hidden: readonly string[]
  /** Fields of other topics stay at the site. */
  readonly topics: readonly Topic[]
}

const WITHHELD = "the site's policy withholds the details; its owner finds them in the log of tributary join"

export function limitText(text: string, { messages, hidden }: SiteWording): string {
  if (messages === 'ReasonOnly') return text && WITHHELD
  return hidden
    .toSorted((a, b) => b.length - a.length)
    .reduce((rest, path) => rest.replaceAll(path, '…'), text)
}

/** The fixed phrase of a split's problem is a reason without details. The center needs it to warn of a retraining's metric. */
export function limitNote(note: string, wording: SiteWording): string {
  const reason = wording.messages === 'ReasonOnly' ? findSplitProblem(note) : undefined
  return reason ?? limitText(note, wording)
}
