import { sanitize } from '#insights/sanitize.ts'

/** For the text of an element, or for a quoted attribute. */
export function escape(text: string): string {
  return sanitize(text).replaceAll(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`)
}
