// Keeps a campaign's node histories in one file. An attempt is added exactly once: the file names the last attempt that
// it includes and is written before the next one opens, so after a crash the round's own records supply the rest.
import { join } from 'node:path'
import * as z from 'zod'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { readRecord, writeRecord } from '#util/files/records.ts'
import { addAttempt } from './attempt-outcomes.ts'
import { NodeHistory } from './history.ts'

/** Only a fleet whose nodes keep being replaced has more. Those that were asked longest ago are then forgotten. */
const MAX_NODES = 40_000
const MAX_FILE_BYTES = MAX_NODES * 1024

const HistoryFile = z.object({
  formatVersion,
  round: z.number(),
  attempt: z.number(),
  nodes: z.array(z.tuple([z.string(), NodeHistory])),
})

interface Histories {
  round: number
  attempt: number
  readonly nodes: Map<string, NodeHistory>
  isSaved: boolean
}

const byCampaign = new WeakMap<Campaign, Histories>()
const getPath = ({ directory }: Campaign): string => join(directory, 'nodes.json')

export async function loadHistories(campaign: Campaign): Promise<void> {
  const file = await readRecord(getPath(campaign), HistoryFile, MAX_FILE_BYTES)
  if (file) byCampaign.set(campaign, { ...file, nodes: new Map(file.nodes), isSaved: true })
}

/** Includes the current attempt if it has ended. An entry is replaced when it changes. */
export function getHistories(campaign: Campaign): ReadonlyMap<string, NodeHistory> {
  return catchUp(campaign)?.nodes ?? new Map<string, NodeHistory>()
}

/** Call before an attempt opens. */
export async function saveHistories(campaign: Campaign): Promise<void> {
  const histories = catchUp(campaign)
  const { current } = campaign
  // On a full disk, this write must not hold up the merge, which frees space.
  if (!histories || histories.isSaved || (current?.commit && !current.closed)) return
  const { round, attempt, nodes } = histories
  await writeRecord(getPath(campaign), { formatVersion: 1, round, attempt, nodes: [...nodes] })
  histories.isSaved = true
}

function catchUp(campaign: Campaign): Histories | undefined {
  const { current, plan } = campaign
  const known = byCampaign.get(campaign)
  if (!plan.tracksNodes || !current || current.isCollecting()) return known
  const { round, attempt } = current.attempt
  if (known?.round === round && known.attempt === attempt) return known
  const histories = { round, attempt, nodes: known?.nodes ?? new Map<string, NodeHistory>(), isSaved: false }
  addAttempt(histories.nodes, campaign, current)
  forgetOldest(histories.nodes)
  byCampaign.set(campaign, histories)
  return histories
}

function forgetOldest(nodes: Map<string, NodeHistory>): void {
  if (nodes.size <= MAX_NODES) return
  const newestFirst = [...nodes].sort(([, a], [, b]) => b.askedRound - a.askedRound)
  for (const [node] of newestFirst.slice(MAX_NODES)) nodes.delete(node)
}
