// Formats plans as one table per campaign and profile.
import { countOf } from '#util/text/count.ts'
import { formatRate, formatSize } from '#crds/estimate/format.ts'
import { sanitize } from '#insights/sanitize.ts'
import { formatDeadline, formatSeconds } from '#util/text/duration.ts'
import { alignColumns } from '../output/table.ts'
import type { CampaignPlan } from './campaigns.ts'
import type { CodecPlan, ProfilePlan, RoundPlan } from './estimates.ts'

const LEGEND = [
  "* is the campaign's spec.transfer. Figures are per node. Times exclude training; bytes count both directions and",
  'the download for the evaluation. AFTER A BREAK: the node has sat out many rounds, and downloads all parameters again.',
].join('\n')

const COLUMNS: readonly (readonly [string, (codec: CodecPlan) => string | undefined])[] = [
  ['  UPLOAD', (codec) => codec.upload && `${codec.configured ? '*' : ' '} ${formatUpload(codec)}`],
  ['DOWNLOAD', ({ upload, download }) => upload && download],
  ['FIRST ROUND', ({ firstRound }) => formatRound(firstRound)],
  ['NEXT ROUND', ({ nextRound }) => nextRound && formatRound(nextRound)],
  ['AFTER A BREAK', ({ afterBreak }) => afterBreak && formatRound(afterBreak)],
  [
    'DEADLINE',
    ({ makesDeadline }) => (makesDeadline === undefined ? undefined : makesDeadline ? 'met' : 'missed'),
  ],
  ['ROUNDS A DAY', ({ roundsPerDay }) => roundsPerDay?.toString()],
]

export function formatPlans(plans: readonly CampaignPlan[]): string {
  const hasNamespaces = new Set(plans.map(({ namespace }) => namespace)).size > 1
  const blocks = plans.flatMap((plan) => [
    sanitize(`FederatedRound ${hasNamespaces ? `${plan.namespace}/` : ''}${plan.name}: ${summarize(plan)}`),
    ...(plan.warnings ?? []).map(sanitize),
    ...plan.profiles.map(formatProfile),
    ...(plan.evaluators ?? []).map(
      (name) =>
        `DeviceProfile ${name}: its nodes only evaluate; they download the model of each round, and upload no update`,
    ),
  ])
  const hasTable = plans.some(({ profiles }) => profiles.length > 0)
  return `${[...blocks, ...(hasTable ? [LEGEND] : [])].join('\n\n')}\n`
}

function summarize({
  model,
  error,
  deadlineSeconds,
  linkFraction,
  noise,
  stepsPerRound,
}: CampaignPlan): string {
  if (error !== undefined) return `cannot be estimated: ${error}`
  if (!model) return 'a Statistics task transfers no model'
  return [
    ...describeSizes(model),
    `a node has ${formatDeadline(deadlineSeconds)}`,
    ...(linkFraction === undefined ? [] : [`rates are after linkFraction ${linkFraction}`]),
    ...(noise ? [`noise multiplier ${Number(noise.noiseMultiplier.toPrecision(3))}`] : []),
    ...(stepsPerRound ? [`${countOf(stepsPerRound, 'step')} of DP-SGD a round on every node`] : []),
    ...(noise?.minUpdates ? [`learning needs at least ${countOf(noise.minUpdates, 'update')} a round`] : []),
  ].join('; ')
}

function describeSizes({
  parameterBytes,
  setupBytes,
  sumBytes,
}: NonNullable<CampaignPlan['model']>): string[] {
  if (sumBytes !== undefined)
    return [
      `at most ${formatSize(sumBytes)} of histograms a round`,
      'the figures leave out the download of the trees, which grows',
    ]
  return [
    `${formatSize(parameterBytes)} of parameters`,
    `${formatSize(setupBytes)} of graphs and frozen weights in a node's first round`,
  ]
}

function formatProfile({ name, link, codecs, problems }: ProfilePlan): string {
  const columns = COLUMNS.filter(([, getCell]) => codecs.some((codec) => getCell(codec) !== undefined))
  const rows = codecs.map((codec) => columns.map(([, getCell]) => getCell(codec) ?? ''))
  return [
    `DeviceProfile ${name}: ${link ? formatLink(link) : 'no spec.link, so only bytes are known'}`,
    alignColumns([columns.map(([title]) => title), ...rows]),
    ...problems.map(({ reason, message }) => `${reason}: ${message}`),
  ].join('\n')
}

function formatLink(link: NonNullable<ProfilePlan['link']>): string {
  const { technology, downBytesPerSecond, upBytesPerSecond, latencySeconds, bytesPerDay } = link
  return [
    technology,
    `${formatRate(downBytesPerSecond)} down`,
    `${formatRate(upBytesPerSecond)} up`,
    latencySeconds > 0 && `${latencySeconds} s per round trip`,
    bytesPerDay !== undefined && `${formatSize(bytesPerDay)} a day`,
  ]
    .filter((part) => typeof part === 'string')
    .join(', ')
}

const formatUpload = ({ upload = '', fraction }: CodecPlan): string =>
  fraction === undefined ? upload : `${upload} ${fraction}`

const formatRound = ({ seconds, bytes }: RoundPlan): string =>
  seconds === undefined ? formatSize(bytes) : `${formatSeconds(seconds)}, ${formatSize(bytes)}`
