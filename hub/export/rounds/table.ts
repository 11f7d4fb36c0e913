// Appends rounds to the table in the bucket. A file is named after its first round and is never replaced, and the next
// file begins where it ends. So the bucket itself tells how far a campaign is exported, and no round is written twice
// after a lost response, a crash, or a restore of the hub's volume.
import * as z from 'zod'
import type { LoggedRound } from '#crds/round-summary/stored.ts'
import { bytesContent } from '#federation/storage/content.ts'
import { parseLocation } from '#federation/storage/export-layout.ts'
import type { S3Bucket } from '#federation/storage/s3/bucket.ts'
import type { S3Settings } from '#federation/storage/s3/settings.ts'
import { tryParseJson } from '#util/attempt.ts'
import { getErrorMessage } from '#util/errors.ts'
import { type BucketAccess, openBucket } from '../open-bucket.ts'
import { withRemedy } from '../remedies.ts'
import { getDay, getFileKey } from './layout.ts'
import { type ExportedCampaign, toLine } from './row.ts'

/** Even with 64 metrics, a file stays below the size of a response that the hub reads. */
export const MAX_FILE_ROUNDS = 200
const SECRET_VALUE = 'hub.roundExport.s3Secret'
const TIMEOUT_MS = 120_000
const NETWORK_ERROR = /\b(ECONN[A-Z]+|ETIMEDOUT|ENOTFOUND|EAI_AGAIN|E(HOST|NET)UNREACH)\b/
const CHECK_ENDPOINT = `check that the server runs, and AWS_ENDPOINT_URL in the Secret in ${SECRET_VALUE}`

export type Batch = readonly [LoggedRound, ...LoggedRound[]]

export interface RoundTable {
  readonly storageUri: string
  /** Stores at least the first round. Returns the last round of its file, which may be beyond the batch. */
  append(campaign: ExportedCampaign, rounds: Batch, signal: AbortSignal): Promise<number>
}

export interface RoundTableOptions extends Omit<BucketAccess, 'settings' | 'secretValue'> {
  readonly storageUri: string
  /** Called for each file, so that new keys apply without a restart. */
  readonly readSettings: () => Promise<S3Settings>
}

export function createRoundTable({ storageUri, readSettings, ...access }: RoundTableOptions): RoundTable {
  const location = parseLocation(storageUri)
  if (location?.scheme !== 's3') throw new Error(`${storageUri} must start with s3://`)
  return {
    storageUri,
    append: async (campaign, rounds, stopped) => {
      const key = [...location.segments, getFileKey(campaign, rounds[0])].join('/')
      const timeout = AbortSignal.timeout(TIMEOUT_MS)
      try {
        const settings = await readSettings()
        const bucket = openBucket(location.host, { ...access, settings, secretValue: SECRET_VALUE })
        return await writeFile({ bucket, key, signal: AbortSignal.any([stopped, timeout]) }, campaign, rounds)
      } catch (cause) {
        const problem = timeout.aborted
          ? `the S3 server did not respond within ${TIMEOUT_MS / 1000} s`
          : getErrorMessage(cause)
        if (timeout.aborted || NETWORK_ERROR.test(problem))
          throw new Error(`${problem}: ${CHECK_ENDPOINT}`, { cause })
        throw withRemedy(cause, location, SECRET_VALUE)
      }
    },
  }
}

interface File {
  readonly bucket: S3Bucket
  readonly key: string
  readonly signal: AbortSignal
}

async function writeFile(file: File, campaign: ExportedCampaign, rounds: Batch): Promise<number> {
  const { bucket, key, signal } = file
  // Some servers ignore the condition of a write.
  const existing = await readLastRound(file, rounds[0].round)
  if (existing !== undefined) return existing
  const nextDay = rounds.findIndex((round) => getDay(round) !== getDay(rounds[0]))
  const written = nextDay < 0 ? rounds : rounds.slice(0, nextDay)
  const content = bytesContent(Buffer.from(written.map((round) => toLine(campaign, round)).join('')))
  const isWritten = await bucket.putObject(key, content, {
    type: 'application/x-ndjson',
    condition: 'absent',
    signal,
  })
  const last = isWritten ? written.at(-1)?.round : await readLastRound(file, rounds[0].round)
  if (last === undefined) throw new Error(`another upload of ${key} is in progress`)
  return last
}

async function readLastRound({ bucket, key, signal }: File, first: number): Promise<number | undefined> {
  const body = (await bucket.getObject(key, signal))?.body
  if (!body) return undefined
  const lastLine = body.subarray(body.lastIndexOf('\n', -2) + 1)
  const row = z.object({ round: z.int().min(first) }).safeParse(tryParseJson(lastLine))
  if (!row.success) throw new Error(`${key} exists, but the hub did not write it: delete it`)
  return row.data.round
}
