// Formats a user's text as a CSV cell that a spreadsheet does not run as a formula.
import { sanitize } from './sanitize.ts'

const PLAIN = /^\w[\w .:/-]*$/
/** A signed number or a lone sign, such as the class +1, is no formula. */
const SIGNED = /^[-+](?:(?:\d+(?:[.,]\d*)?|[.,]\d+)(?:e[-+]?\d+)?)?$/i

/** Tabs, line breaks and the marks of right-to-left text may be part of an ID. */
const CHECKED = /[^\t\n\r\p{Bidi_Control}]+/gu

/**
 * A leading apostrophe makes a spreadsheet read a cell as text. Where the list separator is a semicolon or a tab, a
 * spreadsheet splits there and at line breaks even inside these quotes, so what follows them gets one too.
 */
export function formatText(cell: string): string {
  if (PLAIN.test(cell)) return cell
  const printable = cell.replaceAll(CHECKED, sanitize)
  const text = SIGNED.test(cell)
    ? cell
    : printable.replaceAll(/(^|[;\t\n\r])(?=(?:[^\S\t\n\r]|")*[-=+@－＝＋＠])/g, "$1'")
  return /[",;\t\n\r]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}
