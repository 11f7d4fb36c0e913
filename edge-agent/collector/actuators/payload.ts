// Fills {device} and {value} into an actuator's payload. Devices choose their names, so a name must not change the JSON.
import { tryParseJson } from '#util/attempt.ts'

const PLACEHOLDER = /\{(?:device|value)\}/g
const STRING_OR_PLACEHOLDER = /"[^"\\]*(?:\\.[^"\\]*)*"|\{(?:device|value)\}/gs

/** Without a prediction, the value is `null`. */
export function fillPayload(template: string, device: string, value: number | null): string {
  const fill = (text: string, name: string): string =>
    text.replaceAll(PLACEHOLDER, (word) => (word === '{device}' ? name : String(value)))
  const isJson = ['object', 'string'].includes(typeof tryParseJson(template.replaceAll(PLACEHOLDER, '0')))
  if (!isJson) return fill(template, device)
  const quoted = JSON.stringify(device)
  return template.replaceAll(STRING_OR_PLACEHOLDER, (part) =>
    fill(part, part.startsWith('"') ? quoted.slice(1, -1) : quoted),
  )
}
