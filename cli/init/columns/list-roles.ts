// States the role of each column, with the reason and the flag that changes it.
import { sum } from '#util/sum.ts'
import type { Role } from '../decisions.ts'
import type { ColumnChoice } from './choose-inputs.ts'
import { hasCategories } from './inputs.ts'
import { formatCells, isListable, listNames, type Profile, REASONS } from './profile.ts'
import type { Target } from './target.ts'

type Explained = Pick<Role, 'choice' | 'evidence' | 'flag'>

export const toRole = (subject: string, role: Explained): Role => ({ kind: 'role', subject, ...role })

export function listColumnRoles({ all, ignored, inputs, order, target }: ColumnChoice): Role[] {
  const { time, groupBy = [] } = order.fields
  const used = new Set(inputs.flatMap(({ columns }) => listNames(columns)))
  const hasWindow = inputs.some(({ window }) => window)
  const explainRole = (column: Profile): Explained => {
    const { name } = column
    if (name === target.label?.name) return explainLabel(target, used.has(name))
    if (used.has(name)) return explainInput(column)
    if (groupBy.includes(name)) return explainSubject(order.holdsOutGroups === true)
    if (name === time?.column || name === time?.timeOfDayColumn) return TIME_ROLE
    if (ignored.includes(column)) return { choice: 'left out', evidence: 'named in --ignore' }
    return hasWindow && column.kind === 'category'
      ? { choice: 'left out', evidence: 'a window takes only numbers' }
      : explainLeftOut(column)
  }
  return [...all, ...ignored].map((column) => toRole(column.name, explainRole(column)))
}

export const TIME_ROLE: Explained = {
  choice: 'time',
  evidence: 'it orders the rows',
  flag: '--set time.column',
}

export function explainLabel({ task, classes }: Target, isInput = false): Explained {
  if (task === 'anomalies') return { choice: 'left out', evidence: 'anomalies need no label' }
  const evidence = classes ? `${classes.length} classes` : 'a quantity'
  return {
    choice: 'label',
    evidence: isInput ? `${evidence}, whose past is an input` : evidence,
    flag: '--task',
  }
}

export function explainSubject(isHeldOut: boolean): Explained {
  const evidence = isHeldOut
    ? 'its values repeat, and are held out whole'
    : 'each value is a series of its own'
  return { choice: 'subject', evidence, flag: '--group' }
}

export function explainInput(column: Profile): Explained {
  const { answer, isInteger, isNumeric, markers, missing } = column
  const choice = hasCategories(column) ? 'category' : 'number'
  if (answer) return { choice, evidence: `named in --${answer}` }
  if (choice === 'number')
    return isInteger
      ? { choice, evidence: 'whole numbers', flag: isListable(column) ? '--category' : '--ignore' }
      : { choice, evidence: column.hasUnlisted ? 'numbers' : 'numbers with fractions', flag: '--ignore' }
  const merged = [...missing.keys()].filter((text) => text.trim() !== '')
  const remark = markers
    ? `, including ${formatCells(markers)}`
    : merged.length > 0
      ? `; ${formatCells(merged)} counts as missing`
      : ''
  return isNumeric
    ? { choice, evidence: `codes with leading zeros${remark}`, flag: '--number' }
    : { choice, evidence: `texts that repeat${remark}`, flag: '--ignore' }
}

export function explainLeftOut(column: Profile): Explained {
  const { kind, isNumeric, values } = column
  const isRepeated =
    kind !== 'time' && isListable(column) && values.size > 1 && sum(values.values()) >= 2 * values.size
  const isUsable = !['absent', 'empty', 'withheld', 'number', 'category'].includes(kind)
  const flags = isUsable ? [...(isRepeated ? ['--category'] : []), ...(isNumeric ? ['--number'] : [])] : []
  return { choice: 'left out', evidence: REASONS[kind], flag: flags.join(', ') || undefined }
}
