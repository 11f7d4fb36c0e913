// Estimates a campaign's rounds on one profile's link, with the campaign's codecs and with the alternatives. Pure.
import { type Link, type ResolvedLink, resolveLink } from '#crds/device-profile/link.ts'
import { allowsUpload, type Encoding, getEncoding, type ModelSize } from '#crds/estimate/bytes.ts'
import { explainTooSlow } from '#crds/estimate/explain.ts'
import { formatSize } from '#crds/estimate/format.ts'
import { estimateRound, type RoundEstimate, type RoundInput } from '#crds/estimate/round.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'

/** Times are absent if the profile has no link. */
export type RoundPlan = Pick<RoundEstimate, 'bytes' | 'downBytes' | 'upBytes' | 'evaluationBytes'> & {
  readonly seconds?: number
}

export interface CodecPlan {
  /** Absent for an Evaluation task. */
  readonly upload?: string
  readonly fraction?: number
  readonly download: string
  /** Whether this is the campaign's own spec.transfer. */
  readonly configured: boolean
  readonly firstRound: RoundPlan
  /** A round right after another. Absent for an Evaluation task, like `afterBreak`. */
  readonly nextRound?: RoundPlan
  /** A round after the node has sat out so many that it downloads all parameters again. */
  readonly afterBreak?: RoundPlan
  /** Whether the first round, which is the longest, makes the deadline. Absent without a link. */
  readonly makesDeadline?: boolean
  /** Consecutive rounds within link.bytesPerDay; 0 if the first does not fit. Absent without an allowance. */
  readonly roundsPerDay?: number
}

export interface ProfilePlan {
  readonly name: string
  /** With transfer.linkFraction applied. */
  readonly link?: ResolvedLink & { readonly technology?: string }
  readonly codecs: readonly CodecPlan[]
  /** What the campaign's status would say about these nodes. */
  readonly problems: readonly { readonly reason: string; readonly message: string }[]
}

export interface CampaignInput {
  readonly spec: FederatedRoundSpec
  readonly model: ModelSize
  readonly deadlineSeconds: number
}

/** Each upload codec with the download type that suits it, from exact to smallest. */
const ALTERNATIVES: readonly Encoding[] = [
  { upload: { type: 'Float32' }, download: 'Full' },
  { upload: { type: 'Float16' }, download: 'Delta' },
  { upload: { type: 'Int8' }, download: 'Int8' },
  { upload: { type: 'Int4' }, download: 'Int4' },
  { upload: { type: 'TopK', fraction: 0.01 }, download: 'Int4' },
  { upload: { type: 'SparseTernary', fraction: 0.01 }, download: 'Int4' },
]

export function planProfile(name: string, declared: Link | undefined, campaign: CampaignInput): ProfilePlan {
  const { spec, model, deadlineSeconds } = campaign
  const input = {
    link: resolveLink(declared, spec.transfer.linkFraction),
    model,
    encoding: getEncoding(spec),
  }
  const codecs = listEncodings(input.encoding).map((encoding) => ({
    ...planCodec({ ...input, encoding }, deadlineSeconds),
    configured: encoding === input.encoding,
  }))
  if (!declared) return { name, codecs, problems: spec.transfer.linkFraction ? [LINK_UNKNOWN] : [] }
  const { technology } = declared
  const link = { ...(technology !== undefined && { technology }), ...input.link }
  return { name, link, codecs, problems: listProblems(input, campaign) }
}

const LINK_UNKNOWN = {
  reason: 'LinkUnknown',
  message: 'transfer.linkFraction needs spec.link in this DeviceProfile, so the campaign would not start',
}

function listEncodings(own: Encoding): Encoding[] {
  const { upload, download } = own
  if (!upload || own.isExact) return [own]
  const settings = JSON.stringify([upload.type, upload.fraction, download])
  const isOwn = (other: Encoding) =>
    JSON.stringify([other.upload?.type, other.upload?.fraction, other.download]) === settings
  return ALTERNATIVES.flatMap((other) => {
    if (isOwn(other)) return [own]
    if (other.upload && !allowsUpload(own, other.upload.type)) return []
    const alternative = { ...own, ...other }
    return other.upload?.type === upload.type ? [own, alternative] : [alternative]
  })
}

function planCodec(input: RoundInput, deadlineSeconds: number): Omit<CodecPlan, 'configured'> {
  const { upload, download } = input.encoding
  const { downBytesPerSecond, bytesPerDay } = input.link
  const hasLink = Number.isFinite(downBytesPerSecond)
  const first = estimateRound(input, 'First')
  const next = estimateRound(input, 0)
  const toPlan = ({ seconds, bytes, downBytes, upBytes, evaluationBytes }: RoundEstimate): RoundPlan => ({
    ...(hasLink && { seconds: Number(seconds.toFixed(3)) }),
    bytes,
    downBytes,
    upBytes,
    evaluationBytes,
  })
  return {
    ...(upload && {
      upload: input.encoding.isExact ? 'Int32' : upload.type,
      ...(upload.fraction !== undefined && { fraction: upload.fraction }),
    }),
    download,
    firstRound: toPlan(first),
    ...(upload && { nextRound: toPlan(next), afterBreak: toPlan(estimateRound(input, Infinity)) }),
    ...(hasLink && { makesDeadline: first.seconds <= deadlineSeconds }),
    ...(bytesPerDay !== undefined && {
      roundsPerDay: first.bytes > bytesPerDay ? 0 : Math.floor(bytesPerDay / (upload ? next : first).bytes),
    }),
  }
}

function listProblems(input: RoundInput, { spec, deadlineSeconds }: CampaignInput): ProfilePlan['problems'] {
  const slowness = explainTooSlow(input, deadlineSeconds)
  const consequence = spec.participants.selection
    ? 'not asked'
    : 'asked anyway, without participants.selection'
  const { bytes } = estimateRound(input, 'First')
  const { bytesPerDay = Infinity } = input.link
  const problems = []
  if (slowness) problems.push({ reason: 'TooSlow', message: `${slowness} (its nodes are ${consequence})` })
  if (bytes > bytesPerDay)
    problems.push({
      reason: 'DataAllowanceTooSmall',
      message: `the first round needs ${formatSize(bytes)}, link.bytesPerDay is ${formatSize(bytesPerDay)} (its nodes are not asked)`,
    })
  return problems
}
