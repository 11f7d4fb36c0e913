// Proposes manifests for images or recordings. It does no I/O.
import { join } from 'node:path'
import { NO_GROUP } from '#data-readers/cells/names.ts'
import type { MediaSettings } from '#training/data/media.ts'
import { product } from '#util/sum.ts'
import { formatList } from '#util/text/shorten.ts'
import type { Grouping } from '../columns/grouping.ts'
import { chooseGroup } from '../columns/groups.ts'
import { describeColumn } from '../columns/inputs.ts'
import { explainInput, explainLabel, explainSubject, toRole } from '../columns/list-roles.ts'
import {
  countScores,
  fitOutput,
  matchInputs,
  noteGuesses,
  type Port,
  type ModelPorts,
} from '../columns/match-model.ts'
import { listNames, type Profile, REASONS, type RowProfile } from '../columns/profile.ts'
import { proposeScoring, type TargetFlags } from '../columns/target.ts'
import {
  type DatasetFields,
  type Decision,
  explain,
  note,
  type Remark,
  set,
  setFields,
} from '../decisions.ts'
import type { Proposal } from '../proposal.ts'
import { chooseGoal, listDeclared } from './goal.ts'
import { UNKNOWN } from './layouts/index.ts'
import type { Layout } from './layouts/layout.ts'
import { FILES, type MediaSet } from './sets.ts'

export interface Media {
  readonly nodes: ReadonlyMap<string, MediaSet>
  readonly test?: MediaSet | undefined
  readonly medium: MediaSettings
}

const SEVERAL_LABELS = set(
  'campaign.training.loss',
  { type: 'BinaryCrossEntropy' },
  'The model returns one score for each label column.',
)

/** For a model that takes any size. Most pretrained networks use it. */
const SIDE = 224
export const PARQUET_FILE = 'samples.parquet'
const LAYOUTS = {
  Folder: "A directory's name is the class of its files.",
  Table: 'This table lists the files and their labels.',
  LabelStudio: 'An export of Label Studio lists the files and their labels.',
  Parquet: 'Each row has an image or a recording, and its labels.',
  Masks: 'Each image has a PNG with the class of each pixel.',
  None: 'The files have no labels.',
}

/** Proposes a campaign on images or audio. `model` is set if the user supplied a model file. */
export function proposeForMedia(name: string, data: Media, flags: TargetFlags, model?: ModelPorts): Proposal {
  const layouts = [...data.nodes.values(), ...(data.test ? [data.test] : [])].map(({ layout }) => layout)
  const layout = chooseLayout(layouts, flags)
  const { labels } = layout
  const { target, notes, labelColumns, ...goal } = chooseGoal(layout, layouts, flags, countScores(model))
  const { group, omitted, warnings, guess } = findGroup(goal.columns, data, layout, flags)
  const columns = goal.columns.filter(
    ({ name }) => name !== group?.name && !omitted.some((each) => each.name === name),
  )
  const inputs = describeInputs(data.medium, columns, model)
  const groupBy = group ? [group.name] : flags.given?.settings.groupBy
  const explainRole = (column: Profile): ReturnType<typeof explainInput> => {
    if (groupBy?.includes(column.name)) return explainSubject(true)
    // Suggest no option such as --category, because those apply only to tables.
    if (inputs.used.includes(column.name)) return { ...explainInput(column), flag: undefined }
    return { choice: 'left out', evidence: REASONS.number }
  }
  const scoring = (): Decision[] => [
    set('model.outputs', [target.output], target.reason),
    ...proposeScoring(target, groupBy !== undefined),
    ...(labelColumns ? [SEVERAL_LABELS] : model ? fitOutput(model, target) : []),
  ]
  return {
    task: target.task,
    layout: layout.name,
    rows: new Map([...data.nodes].map(([node, { layout, media }]) => [node, layout.count ?? media.length])),
    decisions: [
      ...describeDataset(name, layout, { labelColumns, groupBy }),
      ...notes,
      ...inputs.decisions,
      ...(labels.type === 'Masks' ? describeMasks(layouts, model) : scoring()),
      ...listLayoutNotes(data, flags).map((text) => note('layout', text)),
      ...(layout.table && target.label ? [toRole(target.label.name, explainLabel(target))] : []),
      ...goal.columns.map((column) => toRole(column.name, explainRole(column))),
      ...describeClassOrder(layout.output?.classes ? [] : target.classes),
      ...(guess ? [guess] : []),
      ...warnings,
    ],
  }
}

function describeDataset(
  name: string,
  { labels, files = FILES }: Layout,
  { labelColumns, groupBy }: DatasetFields,
): Decision[] {
  const hostPath = join('/srv/tributary', name, files ? '' : PARQUET_FILE)
  return setFields(
    'dataset',
    { hostPath, ...(files && { files }), labels, labelColumns, groupBy },
    { labels: LAYOUTS[labels.type], groupBy: 'Several files share each value.' },
  )
}

/** The test set's table does not show how the nodes share their subjects. */
function findGroup(
  columns: readonly RowProfile[],
  { nodes }: Media,
  { labels }: Layout,
  flags: TargetFlags,
): Grouping {
  const isTable = labels.type === 'Table' || labels.type === 'LabelStudio'
  if (!isTable && flags.group !== undefined && flags.group !== NO_GROUP)
    throw new Error('--group needs a table of file names and labels in each directory of --data')
  if (!isTable || flags.given?.settings.groupBy) return { omitted: [], warnings: [] }
  const ofNodes = columns.map((column) => ({
    ...column,
    cells: column.cells.slice(0, nodes.size),
    testCells: column.cells[nodes.size],
  }))
  return chooseGroup(ofNodes, {
    group: flags.group,
    nodes: flags.nodes,
    epsilon: flags.epsilon,
    isTimed: false,
  })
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

/** Only the user knows the order of a trained model's outputs. The note appears where the usual orders disagree. */
function describeClassOrder(classes: readonly string[] = []): Remark[] {
  const { compare } = new Intl.Collator('en', { numeric: true })
  const at = classes.findIndex((name, index) => compare(name, classes[index + 1] ?? name) > 0)
  if (at < 0) return []
  const [first, second] = classes.slice(at, at + 2).map((name) => JSON.stringify(name))
  return [
    note(
      'classes',
      `check classes: they are sorted as in torchvision's ImageFolder, which puts ${first} before ${second}`,
      { flag: 'a trained model needs the order of its outputs' },
    ),
  ]
}

function describeMasks(layouts: readonly Layout[], model: ModelPorts | undefined): Decision[] {
  const output = layouts[0]?.output
  const classes = listDeclared(layouts)
  const { shape = [] } = model?.outputs[0] ?? {}
  const type = shape.length === 2 || shape.includes(1) ? 'BinaryCrossEntropy' : 'SoftmaxCrossEntropy'
  return [
    set('model.outputs', output && [{ ...output, ...(classes.length > 0 && { classes }) }]),
    set('campaign.training.loss', { type }, 'The model predicts a class for each pixel.'),
  ]
}

/** The model's largest input takes the file, and its other inputs take columns of the label table. */
function describeInputs(
  medium: MediaSettings,
  columns: readonly Profile[],
  model?: ModelPorts,
): { decisions: Decision[]; used: string[] } {
  const getSize = ({ shape }: Port): number => product(shape) || Number.MAX_VALUE
  const [port, ...others] = model?.inputs.toSorted((one, other) => getSize(other) - getSize(one)) ?? []
  const reason = medium.audio
    ? "This is the files' sample rate. Recordings are cut or padded to one length."
    : 'Pixels range from 0 to 1. For a pretrained model, set its resize, crop, mean and std.'
  const usable = columns.filter(({ kind }) => kind === 'number' || kind === 'category')
  const matched = others.length > 0 ? matchInputs(others, [usable], false) : []
  const tables = matched.map(({ name = others[0]?.name, columns, encoding }) => ({
    name,
    columns: columns.map((column) => describeColumn(column, encoding, false)),
  }))
  const file = { ...(others.length > 0 && { name: port?.name }), ...fitMedium(medium, port) }
  return {
    decisions: [
      set('model.inputs', [file, ...tables]),
      explain('model.inputs.0', reason),
      ...noteGuesses(matched),
    ],
    used: listNames(matched.flatMap((input) => input.columns)),
  }
}

/** Sets a size only if the model has none. */
function fitMedium({ audio }: MediaSettings, port: Port | undefined): MediaSettings {
  const takesAnySize = port?.shape.some(Number.isNaN)
  if (audio) return { audio: takesAnySize === false ? { sampleRate: audio.sampleRate } : audio }
  return { image: takesAnySize ? { height: SIDE, width: SIDE } : {} }
}
