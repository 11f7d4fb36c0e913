// Proposes the time of day, the weekend and the weekday as inputs of a forecast, if the series shows each often enough.
import { listSteps } from '#data-readers/cells/table.ts'
import { toLooseName } from '#data-readers/table/match-columns.ts'
import { formatList } from '#util/text/shorten.ts'
import { type DatasetFields, type Decision, note, set } from '../decisions.ts'
import type { Draft } from '../proposal.ts'
import type { Given } from '../settings.ts'
import { getQuantile, type Order } from './order.ts'
import { listNames } from './profile.ts'

type Calendar = NonNullable<DatasetFields['calendar']>

const DAY_MS = 86_400_000
/** Smaller times count from the start of a recording. */
const FIRST_DATE_MS = Date.UTC(1980, 0)
/** `days` are needed to learn a part, and rows `maxStepMs` apart still show it. The scales suit all values. */
const PARTS = [
  { part: 'hour', days: 3, maxStepMs: DAY_MS / 2, stored: /^(?:hr|hour|timeofday)$/, center: 12, width: 7 },
  {
    part: 'weekend',
    days: 5,
    maxStepMs: DAY_MS,
    stored: /^(?:is)?(?:weekend|workingday)$/,
    center: 0.3,
    width: 0.5,
  },
  {
    part: 'weekday',
    days: 56,
    maxStepMs: DAY_MS,
    stored: /^(?:weekday|dayofweek|dow)$/,
    center: 3,
    width: 2,
  },
] as const

function chooseParts({ series }: Order, columns: readonly string[]): Calendar {
  const times = series.flat().filter((time) => time > FIRST_DATE_MS)
  const days = new Set(times.map((time) => Math.floor(time / DAY_MS)))
  const steps = series.flatMap((own) => listSteps(own.toSorted((one, other) => one - other)))
  const stepMs = getQuantile(steps.filter((step) => step > 0))
  const hasWeekend = new Set([...days].map((day) => new Date(day * DAY_MS).getUTCDay() % 6 === 0)).size === 2
  const chosen = PARTS.filter(
    ({ part, days: needed, maxStepMs, stored }) =>
      days.size >= needed &&
      stepMs <= maxStepMs &&
      (part !== 'weekend' || hasWeekend) &&
      !columns.some((name) => stored.test(toLooseName(name))),
  )
  return Object.fromEntries(chosen.map(({ part }) => [part, part]))
}

/** The columns that the user has set are added for any task. */
export function proposeCalendar(
  { model, task }: Draft,
  order: Order,
  columns: readonly string[],
  given?: Given,
): Decision[] {
  const proposed = task === 'forecast' && !given?.removed.includes('calendar') && chooseParts(order, columns)
  const calendar = { ...proposed, ...given?.settings.calendar }
  const added = PARTS.flatMap(({ part, center, width }) => {
    const name = calendar[part]
    return name === undefined ? [] : { name, scale: { type: 'Fixed' as const, fixed: { center, width } } }
  })
  if (added.length === 0) return []
  const own = listNames(model.inputs?.[0]?.columns ?? [])
  const reason =
    'These inputs are derived from the time. If the times have offsets or are in UTC, add the local timeZone.'
  const evidence = `derived ${formatList(listNames(added), PARTS.length)} from the time, which a request with tensors must include`
  const names = [...new Set([...own, ...listNames(added)])]
  return [
    set('dataset.calendar', calendar, reason),
    ...added.map((column) => set(`model.inputs.0.columns.${names.indexOf(column.name)}`, column)),
    note('calendar', evidence, { flag: '--set calendar=null leaves them out' }),
  ]
}
