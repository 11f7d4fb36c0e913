// A site's owner reads its log in a terminal or a journal, so the lines are plain text.
import { type Logger, pino } from 'pino'

/** The center chooses names and settings, which must not move the cursor or reorder the text. */
export function escapeText(text: string): string {
  return text.replaceAll(/[\p{C}\p{Zl}\p{Zp}]/gu, (char) => `\\u{${char.codePointAt(0)?.toString(16)}}`)
}

export function createSiteLog(source: string): Logger {
  const write = (json: string): void => {
    const {
      level: _,
      time,
      msg,
      ...fields
    } = JSON.parse(json) as { level: number; time: number; msg: string }
    const details = Object.entries(fields).map(([name, value]) => ` ${name}=${JSON.stringify(value)}`)
    process.stderr.write(
      `${new Date(time).toISOString()} ${escapeText(`${source}: ${msg}${details.join('')}`)}\n`,
    )
  }
  return pino({ base: null }, { write })
}
