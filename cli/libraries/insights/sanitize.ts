/** Control characters, line separators, the marks that reorder text, and the two noncharacters that YAML forbids. */
const UNSAFE = /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}\uFFFE\uFFFF]/gu

/** Makes text from the cluster safe for one line of a terminal or a file. Control characters appear as `\u001b`. */
export function sanitize(text: string): string {
  return text.replaceAll(/[\t\n\r]+/g, ' ').replaceAll(UNSAFE, escapeCharacter)
}

/** JSON.stringify leaves DEL, C1 controls and reordering marks as they are. Escaping them keeps the value. */
export function toSafeJson(value: object): string {
  const json = JSON.stringify(value, undefined, 2)
  return `${json.replaceAll(UNSAFE, (character) => (character === '\n' ? character : escapeCharacter(character)))}\n`
}

function escapeCharacter(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
}
