// Preserves 64-bit integers in JSON. JSON.parse keeps only 53 bits, and a reviver would make parsing 10× slower.

/** Matches integers that may be unsafe. Also matches escapes and quotes, to track where strings begin and end. */
const TOKENS = /\\.|"|(?<![\d.eE+-])-?\d{16,}(?![\d.eE])/gs

/** Whether any number may have lost precision. Searches nested arrays down to `depth`. */
export function hasLongInteger(values: readonly unknown[], depth: number): boolean {
  return values.some((value) => {
    if (Array.isArray(value)) return depth > 1 && hasLongInteger(value, depth - 1)
    return typeof value === 'number' && !Number.isSafeInteger(value)
  })
}

/** Searches objects too, and passes over fractions. The caller must have limited the depth. */
export function mayHaveLongInteger(value: unknown): boolean {
  if (typeof value === 'number') return Math.abs(value) > Number.MAX_SAFE_INTEGER
  if (typeof value !== 'object' || value === null) return false
  for (const key in value) if (mayHaveLongInteger((value as Record<string, unknown>)[key])) return true
  return false
}

/** Wraps integers of 16 or more digits in quotes. */
export function quoteLongIntegers(json: string): string {
  let inString = false
  return json.replace(TOKENS, (token) => {
    if (token === '"') inString = !inString
    return inString || token === '"' || token.startsWith('\\') ? token : `"${token}"`
  })
}

/** Returns a value that JSON.stringify serializes as this exact integer. */
export function writeInteger(value: bigint): unknown {
  const number = Number(value)
  return Number.isSafeInteger(number) ? number : (JSON as JsonWithRaw).rawJSON(String(value))
}

/** JSON.rawJSON is missing from TypeScript's lib. */
type JsonWithRaw = JSON & { readonly rawJSON: (json: string) => unknown }
