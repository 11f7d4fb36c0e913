// What a process of a site may tell the center, and how much its texts may say. Pure.
import { NO_BLOCKS, NO_RECORD } from '#federation/wire/reports/released-messages.ts'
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

/** These phrases are reasons without details. The center needs them to warn of a retraining's metric. */
const REASONS = [NO_BLOCKS, NO_RECORD]

export function limitNote(note: string, wording: SiteWording): string {
  const reason = wording.messages === 'ReasonOnly' && REASONS.find((phrase) => note.startsWith(phrase))
  return reason || limitText(note, wording)
}
