import { sanitize } from '#insights/sanitize.ts'
import { getErrorMessage } from '#util/errors.ts'

/** Runs a command. On error, prints one line to stderr and sets exit status 1. */
export async function runAndReportErrors(run: () => Promise<void>): Promise<void> {
  try {
    await run()
  } catch (error) {
    const message = getErrorMessage(error)
    process.stderr.write(`tributary: ${sanitize(toSingleLine(message))}\n`)
    process.exitCode = 1
  }
}

/** Joins a multi-line message, such as a schema error with one issue per line. */
function toSingleLine(message: string): string {
  return message
    // eslint-disable-next-line tributary/no-message-parsing -- zod marks each issue with this sign
    .replace('✖ ', '')
    .replaceAll(/\s*\n✖/g, ';')
    .replaceAll(/\s*\n\s*/g, ' ')
}
