// Byte-level helpers for the scanner's per-cell hot path.

export const [SPACE, QUOTE, TAB] = [0x20, 0x22, 0x09]

export function applySign(value: number, isNegative: boolean): number {
  return isNegative ? -value : value
}

export function isShort(digits: number, limit: number): boolean {
  return digits > 0 && digits < limit
}

export function isCellEnd(byte: number, delimiter: number): boolean {
  return byte === delimiter || byte < SPACE
}

/** Whether this byte ends a text cell or requires the slow path. */
export function isTextEnd(byte: number, end: number): boolean {
  return byte === end || byte === QUOTE || (byte < SPACE && byte !== TAB)
}
