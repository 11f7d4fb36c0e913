// Decides what a model of images or recordings learns: the label or labels, and the classes.
import { toCells } from '#data-readers/cells/table.ts'
import {
  formatNames,
  listNames,
  MAX_CLASSES,
  type Profile,
  profileColumns,
  type RowProfile,
  toNumber,
} from '../columns/profile.ts'
import { findColumn, type Target, type TargetFlags, toNumbers } from '../columns/target.ts'
import { note, type Remark } from '../decisions.ts'
import { Question } from '../question.ts'
import { guessLabel } from './layouts/label-table.ts'
import type { Layout } from './layouts/layout.ts'

/** What is learned, and the columns of the label table that are left. */
export interface Goal {
  readonly target: Target
  readonly columns: readonly RowProfile[]
  readonly notes: readonly Remark[]
  /** Set if each class has a column. */
  readonly labelColumns?: string[]
}

export const listDeclared = (layouts: readonly Layout[]): string[] => [
  ...new Set(layouts.flatMap(({ output }) => output?.classes ?? [])),
]

/** A model that was trained on these files scores the classes in the order that they declare. */
function withDeclaredOrder(goal: Goal, layouts: readonly Layout[]): Goal {
  const { target } = goal
  const classes = listDeclared(layouts)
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

export function chooseGoal(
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
    const label = {
      name: 'class',
      values,
      missing: new Map(),
      measure: () => [],
      counts: [],
      isNumeric: false,
      isInteger: false,
    }
    return { target: toClasses({ ...label, kind: 'category' }), columns: [], notes: [] }
  }
  const reason = 'A file that the model cannot reproduce is an anomaly.'
  const task = labels.type === 'Masks' ? 'classification' : 'anomalies'
  return { target: { task, output: { reconstruct: true }, reason }, columns: [], notes: [] }
}

function chooseColumn(all: readonly RowProfile[], flags: TargetFlags, scores: number): Goal {
  const { labelColumns = [] } = flags.given?.settings ?? {}
  if (labelColumns.length > 1)
    return chooseSeveral(
      all,
      labelColumns.map((name) => findColumn('--set labelColumns', name, all)),
      scores,
    )
  const guess = guessLabel(all)
  const marks = all.filter(
    ({ isNumeric, values }) =>
      isNumeric && [...values.keys()].every((text) => [0, 1].includes(toNumber(text))),
  )
  if (
    flags.label === undefined &&
    !guess.isNamed &&
    marks.length > 1 &&
    (marks.length === scores || marks.some((mark) => mark === guess.label))
  )
    return chooseSeveral(all, marks, scores)
  return chooseOne(all, guess, flags, scores)
}

/** Each class has a column of 0 and 1. Any one of them would be a wrong label. */
function chooseSeveral(all: readonly RowProfile[], marks: readonly Profile[], scores: number): Goal {
  const names = formatNames(marks)
  if (scores !== marks.length && !Number.isNaN(scores))
    throw new Question(
      `The label table has a column for each of ${names}, but the model returns ${scores} scores. Which column is the label?`,
      'label',
      `--label COLUMN, or a --model with ${marks.length} outputs`,
    )
  return {
    target: {
      task: 'classification',
      output: {},
      reason: "The data set's labelColumns name the outputs, in their order.",
    },
    columns: all.filter((column) => !marks.includes(column)),
    labelColumns: listNames(marks),
    notes: [
      note('label', `each of ${names} is a label of its own, in this order`, {
        flag: '--label names a single one',
      }),
    ],
  }
}

function chooseOne(
  all: readonly RowProfile[],
  guess: ReturnType<typeof guessLabel>,
  flags: TargetFlags,
  scores: number,
): Goal {
  const wanted = flags.label ?? guess.label?.name ?? 'label'
  const label = findColumn('--label', wanted, all)
  const columns = all.filter((column) => column !== label)
  const isSure = flags.label !== undefined || guess.isNamed || columns.length === 0
  const notes = isSure
    ? []
    : [
        note(
          label.name,
          `check the label: ${formatNames([label])} is guessed, and --label names another column`,
        ),
      ]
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
