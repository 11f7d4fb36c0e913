import { sanitize } from '#insights/sanitize.ts'

/** Writes to the standard output. A reader that has closed the pipe, such as `head`, is not an error. */
export function print(text: string): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<undefined>()
  const finish = (error?: NodeJS.ErrnoException | null): void => {
    // After a failed write, the stream still emits the error.
    if (!error) process.stdout.off('error', finish)
    if (error && error.code !== 'EPIPE') reject(new Error(`cannot write the output: ${error.message}`))
    else resolve(undefined)
  }
  process.stdout.once('error', finish).write(text, finish)
  return promise
}

/** Notes go to stderr, so that they never mix with CSV or JSON. */
export function printNote(note: string): void {
  process.stderr.write(`note: ${sanitize(note)}\n`)
}
