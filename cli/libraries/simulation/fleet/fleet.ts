// Parses fleet.yaml, which defines a simulation's virtual devices: their number, data split, speed, links and power.
import { parse } from 'yaml'
import * as z from 'zod'
import { parseQuantity } from '#crds/common/quantity.ts'
import { getErrorMessage } from '#util/errors.ts'
import { FLEET_FILE } from '#local/folder/manifests.ts'

export const MAX_FLEET_BYTES = 64 * 1024

export const MAX_DEVICES = 10_000

const integerInRange = (minimum: number, maximum: number): z.ZodInt => {
  const error = `expected an integer from ${minimum} to ${maximum}`
  return z.int({ error }).min(minimum, { error }).max(maximum, { error })
}

const numberInRange = (minimum: number, maximum: number, hint = ''): z.ZodNumber => {
  const error = `expected a number from ${minimum} to ${maximum}`
  return z
    .number({ error })
    .min(minimum, { error: error + hint })
    .max(maximum, { error })
}
const numberAbove = (limit: number, maximum: number): z.ZodNumber => {
  const error = `expected a number above ${limit} and at most ${maximum}`
  return z.number({ error }).gt(limit, { error }).max(maximum, { error })
}

const text = z.string({ error: 'expected a string' }).min(1, { error: 'expected a non-empty string' })

const Split = z.discriminatedUnion(
  'type',
  [
    z.strictObject({ type: z.literal('Folders') }),
    z.strictObject({ type: z.literal('Even') }),
    z.strictObject({ type: z.literal('Dirichlet'), alpha: numberAbove(0, 1e6) }),
    z.strictObject({ type: z.literal('Classes'), classes: integerInRange(1, 1000) }),
    z.strictObject({ type: z.literal('Column'), column: text }),
  ],
  { error: 'expected Folders, Even, Dirichlet, Classes or Column' },
)

/** A Kubernetes quantity, or a number. */
const quantity = (minimum: number, maximum: number) => {
  const error = `expected a number or a quantity, such as 0.05 or 125k, from ${minimum} to ${maximum}`
  return z
    .union([z.number(), z.string()], { error })
    .transform((value) => parseQuantity(value) ?? NaN)
    .refine((value) => value >= minimum && value <= maximum, { error })
}

const speed = (minimum: number, maximum: number) =>
  z
    .strictObject(
      {
        median: quantity(minimum, maximum).optional(),
        /** For 90% of the devices, the value is within this factor of the median. */
        spread: numberInRange(1, 1000, '; 1 makes all devices identical').optional(),
        min: quantity(minimum, maximum).optional(),
        max: quantity(minimum, maximum).optional(),
      },
      { error: 'expected { median: VALUE } with an optional spread, or { min: VALUE, max: VALUE }' },
    )
    .transform(({ median, spread, min, max }, context): Speed => {
      if (median !== undefined && (min ?? max) === undefined) return { median, spread: spread ?? 1 }
      if ((median ?? spread) === undefined && min !== undefined && min <= (max ?? 0))
        return { min, max: max ?? min }
      const message = 'expected either median with an optional spread, or min and a max that is not below it'
      context.addIssue({ code: 'custom', message })
      return z.NEVER
    })

export type Speed = Readonly<Record<'median' | 'spread', number> | Record<'min' | 'max', number>>

/** In percentage points. */
const percent = (minimum: number, maximum: number) => {
  const error = `expected a percentage from ${minimum}% to ${maximum}%`
  return z
    .string({ error })
    .transform((value) => (/^\d+(\.\d+)?%$/.test(value) ? Number.parseFloat(value) : NaN))
    .refine((value) => value >= minimum && value <= maximum, { error })
}

/** A battery always drains and is recharged, so a campaign that waits for charge continues at some point. */
const Battery = z.strictObject({
  charge: percent(0, 100).optional(),
  drainPerHour: percent(0.1, 1000).prefault('2%'),
  drainPerRound: percent(0, 100).prefault('0%'),
  plugInAt: percent(0, 99).prefault('10%'),
  chargePerHour: percent(1, 1000).prefault('50%'),
})
export type Battery = z.output<typeof Battery>

const DeviceSettings = z.strictObject({
  secondsPerStep: speed(1e-6, 86_400).optional(),
  bytesPerSecond: speed(1, 1e12).optional(),
  uploadBytesPerSecond: speed(1, 1e12).optional(),
  battery: Battery.optional(),
})
export type DeviceSettings = z.output<typeof DeviceSettings>

const Group = DeviceSettings.extend({
  devices: z.union([integerInRange(1, MAX_DEVICES), z.array(text).min(1)], {
    error: 'expected the number of devices in the group, or a list of their names',
  }),
  profile: text.optional(),
})
export type Group = z.output<typeof Group>

const Fleet = z
  .strictObject({
    devices: integerInRange(1, MAX_DEVICES).optional(),
    data: z
      .strictObject({
        /** Defaults to the combined data of all directories under data/. */
        file: text.optional(),
        /** Defaults to Even if `devices` or `file` is set, otherwise to Folders. */
        split: Split.optional(),
      })
      .prefault({}),
    ...DeviceSettings.shape,
    groups: z.array(Group, { error: 'expected a list' }).optional(),
    startTime: z.iso
      .datetime({ offset: true, error: 'expected a time such as 2026-03-01T09:00:00+09:00' })
      .optional(),
    offline: z.strictObject({ share: numberInRange(0, 0.9), seconds: numberAbove(0, 1e7) }).optional(),
    seed: integerInRange(0, 2 ** 32 - 1).default(1),
  })
  .transform(({ devices, data, ...fleet }) => {
    const hasFolders = devices === undefined && data.file === undefined
    const split: Split = data.split ?? (hasFolders ? { type: 'Folders' } : { type: 'Even' })
    return { ...fleet, devices, data: { ...data, split } }
  })
  .superRefine(({ devices, data: { file, split } }, context) => {
    const addIssue = (path: string[], message: string): void => {
      context.addIssue({ code: 'custom', path, message })
    }
    const isCounted = split.type === 'Folders' || split.type === 'Column'
    const source = split.type === 'Folders' ? 'each directory under data/' : 'each value of the column'
    if (isCounted && devices !== undefined)
      addIssue(['devices'], `remove it, because ${source} is one device`)
    if (!isCounted && devices === undefined)
      addIssue(['devices'], 'set the number of devices that share the data')
    if (split.type === 'Folders' && file !== undefined)
      addIssue(['data', 'file'], 'remove it, or set data.split to define how devices share the file')
    if (split.type === 'Column' && file === undefined)
      addIssue(['data', 'file'], `set it to the file that contains the column`)
  })

export type Fleet = z.output<typeof Fleet>
export type Split = z.output<typeof Split>

/** Thrown if fleet.yaml is invalid. Each line of the message gives a field, its value and the expected value. */
export class FleetError extends Error {
  override readonly name = 'FleetError'

  /** Pass undefined as `value` if the field is missing. */
  static of(field: string, value: unknown, message: string): FleetError {
    return new FleetError(formatFieldError(field, value, message))
  }
}

/** `source` is undefined if there is no fleet.yaml; each directory under data/ is then one device. */
export function readFleet(source: string | undefined): Fleet {
  const value = source === undefined ? {} : (parseYaml(source) ?? {})
  const result = Fleet.safeParse(value)
  if (result.success) return result.data
  throw new FleetError(result.error.issues.flatMap((issue) => formatIssue(issue, value)).join('\n'))
}

function parseYaml(source: string): unknown {
  try {
    return parse(source, { maxAliasCount: 10 })
  } catch (error) {
    // eslint-disable-next-line tributary/no-message-parsing -- the YAML parser appends an excerpt
    const [line = ''] = getErrorMessage(error).split('\n')
    throw new FleetError(`${FLEET_FILE}: ${line.replace(/:$/, '')}`)
  }
}

function formatIssue(issue: z.core.$ZodIssue, value: unknown): string[] {
  const path = issue.path.map(String)
  if (issue.code === 'unrecognized_keys') {
    return issue.keys.map((key) => `${FLEET_FILE}: unknown field "${[...path, key].join('.')}"`)
  }
  let found = value
  for (const name of path) found = (found as Record<string, unknown> | undefined)?.[name]
  return [formatFieldError(path.join('.'), found, issue.message)]
}

function formatFieldError(field: string, value: unknown, message: string): string {
  const formatted = value === undefined ? 'missing' : JSON.stringify(value).slice(0, 100)
  return `${FLEET_FILE}: ${field === '' ? '' : `${field} is ${formatted}; `}${message}`
}
