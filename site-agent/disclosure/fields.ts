// The allow-list of what a site sends. Every field belongs to a topic of the text that the owner reads, and is sent
// only if that text has the topic. The types demand a rule for every field, and a field without one is dropped. Pure.
import type * as wire from '#federation/wire/generated/tributary.ts'
import type { UPLOAD_HEADERS } from '#federation/wire/protocol.ts'
import type { Topic } from './topics.ts'
import { type SiteWording, limitNote, limitText } from './wording.ts'

type Scalar = string | number | boolean | Uint8Array
/** A message is not plain, so its fields need their own rules. */
type Plain = Scalar | Scalar[] | Record<string, number>
/** Returns the part that may leave, or undefined. The message's defaults replace what is dropped. */
type Rule<Value> = (value: Value, wording: SiteWording) => unknown
type Rules<Message> = { readonly [Field in keyof Required<Message>]: Rule<NonNullable<Message[Field]>> }

const withheld = (): undefined => undefined
const plain = (value: Plain): Plain => value
const text: Rule<string> = limitText
const under =
  <Value>(topics: Topic | Topic[], rule: Rule<Value>): Rule<Value> =>
  (value, wording) =>
    [topics].flat().some((topic) => wording.topics.includes(topic)) ? rule(value, wording) : undefined
const each =
  <Value>(rule: Rule<Value>): Rule<Value[]> =>
  (values, wording) =>
    values.map((value) => rule(value, wording))
const byName =
  <Value>(rule: Rule<Value>): Rule<Record<string, Value>> =>
  (values, wording) =>
    Object.fromEntries(Object.entries(values).map(([name, value]) => [name, rule(value, wording)]))

function fields<Message extends object>(rules: Rules<Message>): Rule<Message> {
  const listed = Object.entries(rules as Record<string, Rule<unknown>>)
  return (message, wording) => {
    const values = message as Record<string, unknown>
    const present = listed.filter(([name]) => values[name] !== undefined)
    return Object.fromEntries(present.map(([name, rule]) => [name, rule(values[name], wording)]))
  }
}

const ratios = byName(fields<wire.Ratio>({ sum: plain, count: plain }))
const statistics = fields<wire.Statistics>({
  values: byName(fields<wire.Statistic>({ length: plain, indices: plain, values: plain })),
  withheld: plain,
  ratios: fields<wire.Ratios>({ values: ratios }),
})

const evaluation = fields<wire.EvaluationResult>({
  round: under('protocol', plain),
  parametersDigest: under('protocol', plain),
  samples: under(['metrics', 'cells'], plain),
  metrics: under('metrics', plain),
  noisedMetric: under('metrics', fields<wire.Ratio>({ sum: plain, count: plain })),
  statistics: under(['sums', 'cells'], statistics),
  initial: under(
    'initial',
    fields<wire.InitialEvaluation>({ samples: plain, metrics: plain, statistics, wasTrainedOn: plain }),
  ),
  // The owner has approved one evaluation of the initial model, and not one for each round.
  comparison: withheld,
  trainer: under(
    'trainer',
    fields<wire.TrainerReport>({ round: plain, training: ratios, received: ratios, warnings: plain }),
  ),
  data: under(
    'counts',
    fields<wire.DataReport>({
      rows: plain,
      samples: plain,
      skipped: plain,
      notes: under('notes', (notes, wording) => [...new Set(notes.map((note) => limitNote(note, wording)))]),
    }),
  ),
  columns: under('columns', plain),
  device: under('state', fields<wire.NodeDevice>({ device: plain, reason: plain, message: text })),
  heldOutChanged: under('state', plain),
  // A site compiles no graph for a quantized form.
  form: withheld,
})

const columns = each(
  fields<wire.ColumnSummary>({
    count: plain,
    mean: plain,
    squares: plain,
    missing: plain,
    coarse: plain,
    sparse: fields<wire.SparseColumn>({ count: plain, missing: plain, magnitude: plain }),
  }),
)
const summary = fields<wire.DataSummary>({
  round: plain,
  samples: plain,
  columns,
  classes: plain,
  labels: fields<wire.LabelSummary>({ columns }),
})

/** Their messages quote only what the center has sent. */
const OF_THE_CENTER = new Set(['AssignmentRejected', 'BlobRefused', 'MaskingRejected', 'UpdateRefused'])
const failure: Rule<wire.ParticipantFailure> = (value, wording) =>
  fields<wire.ParticipantFailure>({
    round: plain,
    reason: plain,
    message: OF_THE_CENTER.has(value.reason) ? plain : text,
  })(value, wording)

const shares = fields<wire.MaskShares & wire.MaskUnmasking>({
  round: plain,
  group: plain,
  shares: each(fields<wire.MaskShare>({ node: plain, share: plain })),
})
const keys = fields<wire.MemberKeys>({
  exchangeKey: plain,
  maskKey: plain,
  seedDigest: plain,
  signature: plain,
})

type Reply = NonNullable<wire.ParticipantMessage['kind']>

export const REPLIES: Rules<{ [Kind in Reply as Kind['$case']]: Kind['value'] }> = {
  hello: under(
    'protocol',
    fields<wire.ParticipantHello>({
      campaign: plain,
      softwareVersion: plain,
      round: plain,
      runsTasks: plain,
      growsTrees: plain,
      isEvaluator: plain,
      hasTrainer: plain,
      protection: plain,
      retrains: plain,
      // These and `kept` concern edge controllers, which a site never has.
      kept: withheld,
      left: withheld,
    }),
  ),
  kept: withheld,
  // The running loss starts with that of one batch, which may be one sample.
  progress: under(
    'training',
    fields<wire.TrainingProgress>({ round: plain, steps: plain, totalSteps: plain, loss: withheld }),
  ),
  evaluation,
  summary: under('survey', summary),
  failure: under('failure', failure),
  maskReady: under(
    'masking',
    fields<wire.MaskReady>({ round: plain, serial: plain, parameters: plain, keys }),
  ),
  maskShares: under('masking', shares),
  maskUnmasking: under('masking', shares),
}

/** An upload cannot do without one of its headers, so it is not sent if one of them is not covered. */
export const UPLOAD: Readonly<Record<keyof typeof UPLOAD_HEADERS, Topic | undefined>> = {
  offset: 'update',
  length: 'update',
  complete: 'update',
  digest: 'update',
  parameters: 'update',
  samples: 'training',
  steps: 'training',
  loss: 'training',
  initialLoss: 'training',
  members: undefined,
}

const servedDetails = fields<wire.ServedDetails>({
  counts: each(fields<wire.AnswerCount>({ version: plain, metric: plain, bad: plain, total: plain })),
  heldSinceUnixMs: plain,
  preparedVersion: plain,
  floorUnixMs: plain,
  drift: plain,
  personal: fields<wire.PersonalState>({ round: plain, reason: plain, message: text }),
  threads: plain,
})
const servedModel = fields<wire.ServedModel>({
  namespace: plain,
  name: plain,
  version: plain,
  digest: plain,
  failureReason: plain,
  failureMessage: text,
  failedVersion: plain,
  details: servedDetails,
})

export const AGENT_REPORT = under(
  'serving',
  fields<wire.AgentReport>({
    softwareVersion: plain,
    models: each(servedModel),
    stored: fields<wire.StoredVersions>({ envelopes: plain }),
    power: fields<wire.Power>({ onMains: plain, chargePercent: plain }),
    trust: fields<wire.Trust>({ authorities: plain, signingKeys: plain, signers: plain }),
  }),
)
export const VERSION_PIECE = under(
  'serving',
  fields<wire.VersionPiece>({ manifestDigest: plain, bytes: plain }),
)
/** reporter.ts builds and signs the report, which says nothing about the data. */
export const SITE_MESSAGE = under('protocol', fields<wire.SiteMessage>({ report: plain }))
