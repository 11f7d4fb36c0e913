// Formats a user's text as a CSV cell that a spreadsheet does not run as a formula.
import { sanitize } from './sanitize.ts'

const PLAIN = /^\w[\w .:/-]*$/
const NEGATIVE = /^-(?:\d+(?:[.,]\d*)?|[.,]\d+)(?:e[-+]?\d+)?$/i

/**
 * A leading apostrophe makes a spreadsheet read a cell as text. Where the list separator is a semicolon, a spreadsheet
 * splits there even inside these quotes, so what follows a semicolon gets one too.
 */
export function formatText(cell: string): string {
  if (PLAIN.test(cell)) return cell
  const text = NEGATIVE.test(cell) ? cell : sanitize(cell).replaceAll(/(^|;)(?=[\s"]*[-=+@－＝＋＠])/g, "$1'")
  return /[",;]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}
