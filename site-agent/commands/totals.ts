// Sums the log of sent messages by campaign and kind.
import { createInterface } from 'node:readline'
import { createReadStream, existsSync } from 'node:fs'
import * as z from 'zod'
import { tryParseJson } from '#util/attempt.ts'
import type { SitePaths } from '../state.ts'

const Line = z.object({
  time: z.string(),
  campaign: z.string().default('the site itself'),
  uid: z.string().default(''),
  kind: z.string(),
  bytes: z.number(),
})

const MEANINGS: Partial<Record<string, string>> = {
  status: 'answers to campaigns and to preflight, and problems',
  serving: 'served versions, counts of requests and drift scores',
  version: 'a published model that the hub has lost',
  hello: 'the release and its features',
  summary: 'the result of a survey',
  progress: 'the progress of training',
  update: 'changes of the parameters',
  maskedUpdate: 'masked changes of the parameters',
  histograms: 'sums of gradients and rows in each bin, for trees',
  maskedHistograms: 'masked sums of gradients and rows in each bin, for trees',
  evaluation: 'metrics, or the result of a Statistics task',
  failure: 'why work has failed',
  maskReady: 'public keys for masking',
  maskShares: 'encrypted shares of the masking keys',
  maskUnmasking: "shares that unmask the group's sum",
}

const MIN_KIND_WIDTH = 'maskUnmasking'.length

export async function sumLog({ sent }: SitePaths): Promise<string[]> {
  if (!existsSync(sent)) return ['The site has sent nothing.']
  const groups = new Map<string, { title: string; kinds: Map<string, { count: number; bytes: number }> }>()
  let damaged = 0
  for await (const text of createInterface({ input: createReadStream(sent) })) {
    const { data: line } = Line.safeParse(tryParseJson(text))
    if (!line) {
      damaged += 1
      continue
    }
    const group = groups.get(line.uid) ?? {
      title: `${line.campaign}, from ${line.time}`,
      kinds: new Map<string, { count: number; bytes: number }>(),
    }
    const { count, bytes } = group.kinds.get(line.kind) ?? { count: 0, bytes: 0 }
    group.kinds.set(line.kind, { count: count + 1, bytes: bytes + line.bytes })
    groups.set(line.uid, group)
  }
  const width = Math.max(
    MIN_KIND_WIDTH,
    ...[...groups.values()].flatMap(({ kinds }) => [...kinds.keys()].map(({ length }) => length)),
  )
  const lines = [...groups.values()].flatMap(({ title, kinds }) => [
    title,
    ...[...kinds].map(
      ([kind, { count, bytes }]) =>
        `${String(count).padStart(7)} ${kind.padEnd(width)} ${String(bytes).padStart(11)} bytes  ${MEANINGS[kind] ?? ''}`,
    ),
  ])
  return damaged > 0 ? [...lines, `Damaged lines, which are not counted: ${damaged}`] : lines
}
