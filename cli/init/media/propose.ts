// Proposes manifests for images or recordings. It does no I/O.
import { product } from '#lib/sum.ts'
import type { MediaSettings } from '#training/data/media.ts'
import { join } from 'node:path'
import { formatList } from '#lib/text/shorten.ts'
import type { Commented, ModelFields, Proposal } from '../proposal.ts'
import { describeColumn } from '../tables/inputs.ts'
import {
  countScores,
  fitOutput,
  matchInputs,
  noteGuesses,
  type Port,
  type Signature,
} from '../tables/match-model.ts'
import { formatNames, MAX_CLASSES, type Profile, profileColumns } from '../tables/profile.ts'
import { toCells } from '../tables/table.ts'
import { findColumn, proposeScoring, type Target, type TargetFlags, toNumbers } from '../tables/target.ts'
import type { Layout } from './layouts/layout.ts'
import { FILES, type MediaSet } from './sets.ts'
import { UNKNOWN } from './layouts/index.ts'
import { guessLabel } from './layouts/label-table.ts'

export interface Media {
  readonly nodes: ReadonlyMap<string, MediaSet>
  readonly test?: MediaSet | undefined
  readonly medium: MediaSettings
}

/** What is learned, and the columns of the label table that are left. */
interface Goal {
  readonly target: Target
  readonly columns: readonly Profile[]
  readonly notes: readonly string[]
}

/** For a model that takes any size. Most pretrained networks use it. */
const SIDE = 224
export const PARQUET_FILE = 'samples.parquet'
const NO_ORDER = { fields: {}, comments: {}, warnings: [], series: [] }
const LAYOUTS = {
  Folder: "A directory's name is the class of its files.",
  Table: 'This table lists the files and their labels.',
  LabelStudio: 'An export of Label Studio lists the files and their labels.',
  Parquet: 'Each row has an image or a recording, and its labels.',
  Masks: 'Each image has a PNG with the class of each pixel.',
  None: 'The files have no labels.',
}

/** `model` is the signature of the user's model. */
export function proposeForMedia(name: string, data: Media, flags: TargetFlags, model?: Signature): Proposal {
  const layouts = [...data.nodes.values(), ...(data.test ? [data.test] : [])].map(({ layout }) => layout)
  const layout = chooseLayout(layouts, flags)
  const { labels, files = FILES } = layout
  const { target, columns, notes } = chooseGoal(layout, layouts, flags, countScores(model))
  const { fields, comments, guesses = [] } = describeInputs(data.medium, columns, model)
  const used = new Set(fields.inputs?.flatMap((input) => input.columns?.map(({ name }) => name) ?? []))
  const unused = columns.filter(({ name }) => !used.has(name))
  const hasMasks = labels.type === 'Masks'
  const withOutput = {
    fields: { ...fields, outputs: [target.output] },
    comments: { ...comments, outputs: target.reason },
  }
  const proposal = {
    task: target.task,
    layout: layout.name,
    rows: new Map([...data.nodes].map(([node, set]) => [node, set.layout.count ?? set.media.length])),
    dataset: {
      fields: {
        hostPath: join('/srv/tributary', name, files ? '' : PARQUET_FILE),
        ...(files && { files }),
        labels,
      },
      comments: { labels: LAYOUTS[labels.type] },
    },
    model: hasMasks ? { fields: { ...fields, ...describeMasks(layouts) }, comments } : withOutput,
    campaign: hasMasks ? scoreMasks(model) : proposeScoring(target, NO_ORDER, false),
    notes: [
      ...notes,
      ...guesses,
      ...listLayoutNotes(data, flags),
      ...(unused.length > 0 ? [`left out ${formatNames(unused)}: the model has no input for it`] : []),
      ...describeClassOrder(layout.output?.classes ? [] : target.classes),
    ],
    warnings: [],
  }
  return model && !hasMasks ? fitOutput(proposal, model, target) : proposal
}

/** An anomaly detector takes the files without their labels. */
function chooseLayout(layouts: readonly Layout[], { task }: TargetFlags): Layout {
  const layout = layouts.find(({ labels }) => labels.type !== 'None') ?? layouts[0] ?? UNKNOWN
  const { name, files = FILES, embedded, labels } = layout
  return task === 'anomalies' ? { name, files, labels: embedded ? labels : { type: 'None' } } : layout
}

function listLayoutNotes({ nodes, test }: Media, { task }: TargetFlags): string[] {
  const sets = [...nodes.values()]
  const unused = sets
    .flatMap(({ splits = [] }) => splits)
    .filter((set) => set.dir !== test?.dir && !sets.includes(set))
  const classes = new Set(sets.filter(({ splits }) => splits).flatMap(({ layout }) => layout.parents ?? []))
  const labeling = [
    ...sets.flatMap(({ dir, layout: { notes = [], problem } }) => (problem ? `${dir} ${problem}` : notes)),
    ...(classes.size === 1
      ? ['the training split has a single class, so it suits only init with --task anomalies']
      : []),
  ]
  return [
    ...new Set(task === 'anomalies' ? [] : labeling),
    ...(sets.some(({ splits }) => splits)
      ? ["on a cluster, hostPath must name each node's training split"]
      : []),
    ...(unused.length > 0
      ? [
          `left out ${formatList(
            unused.map(({ dir }) => dir),
            4,
          )}; --test names the test set`,
        ]
      : []),
  ]
}

const listDeclared = (layouts: readonly Layout[]): string[] => [
  ...new Set(layouts.flatMap(({ output }) => output?.classes ?? [])),
]

function describeMasks(layouts: readonly Layout[]): ModelFields {
  const [output, classes] = [layouts[0]?.output, listDeclared(layouts)]
  return output ? { outputs: [{ ...output, ...(classes.length > 0 && { classes }) }] } : {}
}

/** A model that was trained on these files scores the classes in the order that they declare. */
function withDeclaredOrder(goal: Goal, layouts: readonly Layout[]): Goal {
  const [{ target }, classes] = [goal, listDeclared(layouts)]
  if (!target.classes || classes.length < 2 || layouts[0]?.output?.column !== target.label?.name) return goal
  return { ...goal, target: { ...target, classes, output: { ...target.output, classes } } }
}

/** `scores` is NaN without a model. */
function looksLikeClass({ name, isInteger, values }: Profile, scores: number): boolean {
  return (
    scores > 1 ||
    values.size === 2 ||
    (Number.isNaN(scores) && isInteger && /class|label|categ/i.test(name) && values.size <= MAX_CLASSES)
  )
}

function chooseGoal(
  { labels, table, output }: Layout,
  layouts: readonly Layout[],
  flags: TargetFlags,
  scores: number,
): Goal {
  const all = profileColumns(layouts.flatMap(({ table }) => table ?? []))
  const columns = all.filter(({ name }) => name !== labels.fileColumn)
  if (table)
    return withDeclaredOrder(
      chooseColumn(columns, { ...flags, label: flags.label ?? output?.column }, scores),
      layouts,
    )
  if (flags.label !== undefined || flags.task === 'regression')
    throw new Error(
      '--label and --task regression need a table of file names and labels in each directory of --data',
    )
  if (labels.type === 'Folder') {
    const { counts: values } = toCells(layouts.flatMap(({ parents = [] }) => parents))
    const label = { name: 'class', values, missing: new Map(), cells: [], isNumeric: false, isInteger: false }
    return { target: toClasses({ ...label, kind: 'category' }), columns: [], notes: [] }
  }
  const reason = 'A file that the model cannot reproduce is an anomaly.'
  const task = labels.type === 'Masks' ? 'classification' : 'anomalies'
  return { target: { task, output: { reconstruct: true }, reason }, columns: [], notes: [] }
}

function chooseColumn(all: readonly Profile[], flags: TargetFlags, scores: number): Goal {
  const guess = guessLabel(all)
  const wanted = flags.label ?? guess.label?.name ?? 'label'
  const label = findColumn('--label', wanted, all)
  const columns = all.filter((column) => column !== label)
  const isSure = flags.label !== undefined || guess.isNamed || columns.length === 0
  const notes = isSure
    ? []
    : [`check the label: ${formatNames([label])} is guessed, and --label names another column`]
  const isClass = flags.task ? flags.task === 'classification' : looksLikeClass(label, scores)
  const target = isClass || !label.isNumeric ? toClasses(label) : toNumbers(label)
  return { target: { ...target, output: { column: label.name, ...target.output } }, columns, notes }
}

/** Names are sorted by code point, as torchvision's ImageFolder sorts them, to fit a model that was trained with it. */
function toClasses(label: Profile): Target {
  const names = [...label.values.keys()]
  if (names.length === 0 || names.length > MAX_CLASSES)
    throw new Error(
      `the label ${formatNames([label])} has ${names.length} values; expected 1 to ${MAX_CLASSES} classes`,
    )
  if (!label.isNumeric) names.sort((one, other) => Buffer.from(one).compare(Buffer.from(other)))
  // A model has at least two classes, but a node may have only one.
  const classes = names.length > 1 ? names : [...names, `not-${names.join()}`]
  const reason = 'The model scores the classes in this order.'
  return { task: 'classification', label, classes, output: { classes }, reason }
}

/** Only the user knows the order of a trained model's outputs. The note appears where the usual orders disagree. */
function describeClassOrder(classes: readonly string[] = []): string[] {
  const { compare } = new Intl.Collator('en', { numeric: true })
  const at = classes.findIndex((name, index) => compare(name, classes[index + 1] ?? name) > 0)
  if (at < 0) return []
  const [first, second] = classes.slice(at, at + 2).map((name) => JSON.stringify(name))
  return [
    `check classes: they are sorted as in torchvision's ImageFolder, which puts ${first} before ${second}; a trained model needs the order of its outputs`,
  ]
}

function scoreMasks(model: Signature | undefined): Proposal['campaign'] {
  const { shape = [] } = model?.outputs[0] ?? {}
  const type = shape.length === 2 || shape.includes(1) ? 'BinaryCrossEntropy' : 'SoftmaxCrossEntropy'
  return {
    fields: { training: { loss: { type } }, evaluation: { split: 'Random' } },
    comments: { 'training.loss': 'The model predicts a class for each pixel.' },
  }
}

/** The model's largest input takes the file, and its other inputs take columns of the label table. */
function describeInputs(
  medium: MediaSettings,
  columns: readonly Profile[],
  model?: Signature,
): Commented<ModelFields> & { guesses?: string[] } {
  const getSize = ({ shape }: Port): number => product(shape) || Number.MAX_VALUE
  const [port, ...others] = model?.inputs.toSorted((one, other) => getSize(other) - getSize(one)) ?? []
  const comments = {
    'inputs.0': medium.audio
      ? "This is the files' sample rate. Recordings are cut or padded to one length."
      : 'Pixels range from 0 to 1. For a pretrained model, set its resize, crop, mean and std.',
  }
  const file = fitMedium(medium, port)
  if (!port || others.length === 0) return { fields: { inputs: [file] }, comments }
  const usable = columns.filter(({ kind }) => kind === 'number' || kind === 'category')
  const matched = matchInputs(others, [usable], false)
  const tables = matched.map(({ name = others[0]?.name, columns, encoding }) => ({
    name,
    columns: columns.map((column) => describeColumn(column, encoding, false)),
  }))
  return {
    fields: { inputs: [{ name: port.name, ...file }, ...tables] },
    comments,
    guesses: noteGuesses(matched),
  }
}

/** Sets a size only if the model has none. */
function fitMedium({ audio }: MediaSettings, port: Port | undefined): MediaSettings {
  const takesAnySize = port?.shape.some(Number.isNaN)
  if (audio) return { audio: takesAnySize === false ? { sampleRate: audio.sampleRate } : audio }
  return { image: takesAnySize ? { height: SIDE, width: SIDE } : {} }
}
