/** Escapes control characters, so that text from a manifest or data file cannot inject terminal escape sequences. */
export function escapeControlChars(text: string): string {
  return text.replaceAll(
    /\p{Cc}/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}
