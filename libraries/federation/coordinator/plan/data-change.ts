// Explains why the hub rejects a model's changed inputs or outputs, which it has built into every version.
import { tryParseJson } from '#util/attempt.ts'
import { truncate } from '#util/text/shorten.ts'

const MAX_VALUE_LENGTH = 100

const parse = (data: string): Record<string, unknown> => ({ ...(tryParseJson(data) as object | undefined) })

/** Compares the `data` of two plans, and returns undefined if it is the same. */
export function describeDataChange(admitted: string, planned: string): string | undefined {
  if (admitted === planned) return undefined
  const before = parse(admitted)
  const after = parse(planned)
  const format = (value: unknown): string => (value === undefined ? 'unset' : JSON.stringify(value))
  const changes = Object.keys({ ...before, ...after }).flatMap((key) => {
    const values = [before[key], after[key]].map(format)
    const [was, is] = values.map((text) => truncate(text, MAX_VALUE_LENGTH))
    return values[0] === values[1] ? [] : `; ${key} was ${was} and is ${is}`
  })
  return `spec.inputs and spec.outputs differ from those that the hub admitted${changes.slice(0, 3).join('')}`
}
