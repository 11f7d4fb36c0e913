// Fits names and values to MLflow's rules, and remembers what it changed. The same input always gives the same output,
// so a later export finds its earlier names.
import { hash } from 'node:crypto'

/** MLflow allows 250 characters. The rest is for the prefix of a tag that reports a changed parameter. */
const MAX_KEY_LENGTH = 230
const MAX_VALUE_LENGTH = 6000
/** MLflow also allows colons, except on Windows. */
const FORBIDDEN = /[^\p{L}\p{Nd}_./ -]/gu
/** MLflow rejects a name that would resolve to another one as a path. */
const NOT_A_PLAIN_PATH = /(^|\/)\.{0,2}(\/|$)|^\.\./

export class Limits {
  /** From the original to MLflow's name. */
  readonly renamed = new Map<string, string>()
  /** The keys of the values. */
  readonly truncated: string[] = []

  /** A changed name ends in a hash of the original, so that two names never become one. */
  fitKey(key: string): string {
    let fitted = key.replaceAll(FORBIDDEN, '_')
    if (NOT_A_PLAIN_PATH.test(fitted)) fitted = fitted.replaceAll(/[./]/g, '_')
    if (fitted === key && key !== '' && key.length <= MAX_KEY_LENGTH) return key
    const suffix = `_${hash('sha256', key).slice(0, 6)}`
    const name = cut(fitted, MAX_KEY_LENGTH - suffix.length) + suffix
    this.renamed.set(key, name)
    return name
  }

  /** PostgreSQL cannot store NUL. */
  fitValue(key: string, value: string): string {
    const text = value.toWellFormed().replaceAll('\0', '\\u0000')
    if (text.length <= MAX_VALUE_LENGTH) return text
    this.truncated.push(key)
    return `${cut(text, MAX_VALUE_LENGTH - 1)}…`
  }
}

/** Does not split a surrogate pair. */
function cut(text: string, length: number): string {
  return text.slice(0, length).replace(/[\ud800-\udbff]$/, '')
}
