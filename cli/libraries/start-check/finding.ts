import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import type { Finding } from '#local/folder/finding.ts'

export type Round = CampaignFolder['rounds'][number]

export interface StartFinding extends Finding {
  /** Blocker: a campaign cannot start. Advice: it starts anyway. Unchecked: a run may still fail for this cause. */
  readonly kind: 'Blocker' | 'Advice' | 'Unchecked'
  /** Set on an Unchecked finding if the skipped check could only have given advice, and never a blocker. */
  readonly onlyAdvice?: true
  /** The reason that the status would show. */
  readonly reason?: string
  /** The nodes that cannot use their data. */
  readonly nodes?: readonly string[]
}

/** The reason of a blocker that a local run does not have, because it sets no memory limit. */
export const MEMORY_LIMIT_LOW = 'MemoryLimitLow'

export const toBlocker = (finding: Finding): StartFinding => ({ kind: 'Blocker', ...finding })
export const toAdvice = (finding: Finding): StartFinding => ({ kind: 'Advice', ...finding })
export const toUnchecked = (finding: Finding): StartFinding => ({ kind: 'Unchecked', ...finding })
export const isBlocker = ({ kind }: StartFinding): boolean => kind === 'Blocker'
export const blocksRun = (finding: StartFinding): boolean =>
  isBlocker(finding) && finding.reason !== MEMORY_LIMIT_LOW
