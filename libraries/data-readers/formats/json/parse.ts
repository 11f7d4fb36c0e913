// Parses JSON as Python writes it too, with NaN for a missing value.

/** Matches Python's NaN and Infinity, and also strings, to skip them. The optional quote avoids backtracking. */
const PYTHON_LITERALS = /"[^"\\]*(?:\\.[^"\\]*)*"?|NaN|Infinity/g

export type Reviver = (key: string, value: unknown, context?: { source?: string }) => unknown

/** Returns undefined if the text is not JSON. */
export function parseLenientJson(text: string, revive?: Reviver): unknown {
  return (
    tryParseJson(text, revive) ??
    (/NaN|Infinity/.test(text) ? tryParseJson(text.replaceAll(PYTHON_LITERALS, asJson), revive) : undefined)
  )
}

function tryParseJson(json: string, revive?: Reviver): unknown {
  try {
    return JSON.parse(json, revive)
  } catch {
    return undefined
  }
}

function asJson(word: string): string {
  if (word === 'NaN') return 'null'
  return word === 'Infinity' ? '1e999' : word
}
