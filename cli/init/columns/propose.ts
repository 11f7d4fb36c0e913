// Proposes the manifests' settings from the statistics of the data's columns. It does no I/O.
import { isMissing } from '#data-readers/table/missing.ts'
import {
  type DatasetFields,
  type Decision,
  explain,
  note,
  type Remark,
  set,
  setFields,
  warn,
} from '../decisions.ts'
import { describeBuiltIn } from '../model/describe-built-in.ts'
import { extend, type Proposal } from '../proposal.ts'
import { warnOfDisagreement, warnOfDistantTest } from './agreement.ts'
import { proposeCalendar } from './calendar.ts'
import { chooseColumns } from './choose-columns.ts'
import type { ColumnChoice } from './choose-inputs.ts'
import { warnOfCopies } from './copies.ts'
import { describeListed, noteUnlabeled, warnOfMissing } from './doubts.ts'
import { countGroups } from './groups.ts'
import { declareUnits, describeColumn, explainColumn, hasCategories, type Input } from './inputs.ts'
import { findLargestGroup } from './largest-group.ts'
import { listColumnRoles } from './list-roles.ts'
import { fitOutput, noteGuesses, type ModelPorts } from './match-model.ts'
import { askAboutRoles } from './open-roles.ts'
import type { Order } from './order.ts'
import { formatNames, hasRows, listNames, type Profile } from './profile.ts'
import { measureScales, STANDARD_REASON } from './scales.ts'
import type { ProfiledSource } from './source.ts'
import { getLearnedLabel, proposeScoring, type Target, type TargetFlags } from './target.ts'

/** Throws a `Question` if a flag such as `--label` is needed. `model` is set if the user supplied a model file. */
export function proposeForColumns(source: ProfiledSource, flags: TargetFlags, model?: ModelPorts): Proposal {
  const choice = chooseColumns(source, flags, model)
  const { target, inputs, order } = choice
  const { used, label, compared, groups } = listUsed(source, choice)
  const { groupBy } = order.fields
  const settled = new Set([label?.name, ...listNames(used)])
  const counts = countGroups(groups)
  const proposal = {
    task: target.task,
    rows: source.nodes,
    groups: groupBy && new Map([...source.nodes.keys()].map((node, at) => [node, counts[at] ?? 0])),
    largestGroup: findLargestGroup(
      source.columns.filter(hasRows).filter(({ name }) => !settled.has(name)),
      groups,
      flags,
    ),
    scales: measureScales(compared, source.nodes.size),
    decisions: [
      ...source.decisions,
      ...listColumnRoles(choice),
      ...setFields('dataset', order.fields, order.reasons),
      ...declareMissing(used, label),
      ...setFields('dataset', declareColumns(compared, target, order)),
      ...describeInputs(inputs, source),
      set('model.outputs', [target.output], target.reason),
      ...proposeScoring(target, order.holdsOutGroups),
      ...listRemarks(source, choice, flags),
    ],
  }
  if (model) return extend(proposal, () => fitOutput(model, target))
  return extend(
    proposal,
    (draft) => proposeCalendar(draft, order, listNames(source.columns), flags.given),
    (draft) => describeBuiltIn(draft, target),
  )
}

function listUsed({ columns }: ProfiledSource, { target, inputs, all, order }: ColumnChoice) {
  const used = inputs.flatMap((input) => input.columns)
  const label = getLearnedLabel(target)
  return {
    used,
    label,
    compared: [
      ...new Set([...used, ...(label ? [label] : []), ...all.filter(({ kind }) => kind === 'time')]),
    ],
    groups: columns.filter(hasRows).filter(({ name }) => order.fields.groupBy?.includes(name)),
  }
}

function listRemarks(source: ProfiledSource, choice: ColumnChoice, flags: TargetFlags): Remark[] {
  const { target, inputs, order } = choice
  const { used, label, compared, groups } = listUsed(source, choice)
  const nodes = [...source.nodes.keys()]
  const asked = askAboutRoles(
    choice,
    (flags.group ?? flags.given?.settings.groupBy ?? flags.epsilon) !== undefined,
  )
  const { guess } = order
  const isCovered = !guess?.question && asked.some(({ subject }) => subject === guess?.subject)
  const listed = [...used.filter(hasCategories), ...(label && target.classes ? [label] : [])]
  return [
    ...noteGuesses(inputs),
    ...noteUnlabeled(label, nodes.length),
    ...noteWindow(choice, flags),
    ...(guess && !isCovered ? [guess] : []),
    ...order.warnings,
    ...asked,
    ...(source.isExcerpt ? warnOfBriefSigns(choice) : []),
    ...warnOfCopies(compared.filter(hasRows), groups),
    ...listed.flatMap((column) => warnOfDisagreement(column, nodes, column === label, source.adviseMapping)),
    ...warnOfDistantTest(compared, nodes.length),
    ...warnOfMissing(
      compared.filter(({ kind }) => kind !== 'time'),
      target,
    ),
    // Warn of categories that few patients have. Count groups only if they are held out: others are usually machines.
    ...describeListed(listed, order.holdsOutGroups ? groups : []),
  ]
}

/**
 * Warns of inputs dropped after only a short recording, in which a filling tank's level can look like a counter, and
 * a set point like a device's address.
 */
function warnOfBriefSigns({ all }: ColumnChoice): Remark[] {
  const doubted = all.filter(({ kind, isNumeric }) => isNumeric && (kind === 'counter' || kind === 'address'))
  if (doubted.length === 0) return []
  return [
    warn(
      'counters',
      `in the short time that init listened, ${formatNames(doubted)} behaved like counters or addresses`,
      {
        choice: 'they are no inputs',
        flag: 'name real readings among them in --number',
      },
    ),
  ]
}

function noteWindow({ inputs, target }: ColumnChoice, { window: given }: TargetFlags): Remark[] {
  const rows = inputs.find(({ window }) => window)?.window?.rows
  if (given !== undefined) return []
  if (rows !== undefined)
    return [
      note('window', `a sample is the last ${rows} rows of a series`, { flag: '--window ROWS changes that' }),
    ]
  const flag =
    'to show it the readings before that too, start again with --window ROWS, which leaves out categories'
  return target.output.later ? [note('window', 'the model sees only one reading', { flag })] : []
}

/** Declares units. A forecast without times also declares a label with gaps, so that no window spans those gaps. */
function declareColumns(used: readonly Profile[], { task, label }: Target, { fields }: Order): DatasetFields {
  const declared = declareUnits(used)
  if (task !== 'forecast' || fields.time || !label || label.missing.size === 0 || label.unit) return declared
  return { columns: [...(declared.columns ?? []), { name: label.name }] }
}

/** Declares the markers of missing values. Otherwise, nodes would reject a file with many rows that lack a label. */
function declareMissing(used: readonly Profile[], label: Profile | undefined): Decision[] {
  const unusual = used.flatMap(({ missing }) => [...missing.keys()].filter((text) => !isMissing(text)))
  const missing = [...new Set([...unusual, ...(label?.missing.keys() ?? [])])]
  const comment = 'These cells stand for a missing value. Rows without a label are skipped.'
  return missing.length > 0 ? [set('dataset.missing', missing, comment)] : []
}

function describeInputs(inputs: readonly Input[], { examinedRows, mayLack }: ProfiledSource): Decision[] {
  const described = inputs.map(({ encoding, columns, name, window }) => ({
    name,
    columns: columns.map((column) => describeColumn(column, encoding, mayLack)),
    window,
  }))
  const decisions = [set('model.inputs', described, STANDARD_REASON)]
  for (const [at, { columns, window }] of inputs.entries()) {
    const gaps = window?.maximumGapSeconds ? ', unless one is missing' : ''
    if (window)
      decisions.push(explain(`model.inputs.${at}.window`, `A sample is the last ${window.rows} rows${gaps}.`))
    for (const [place, column] of columns.entries()) {
      const text = explainColumn(column, examinedRows)
      if (text !== undefined) decisions.push(explain(`model.inputs.${at}.columns.${place}`, text))
    }
  }
  return decisions
}
