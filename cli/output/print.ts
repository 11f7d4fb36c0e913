import { sanitize } from '#insights/sanitize.ts'

/** Writes to the standard output. A reader that has closed the pipe, such as `head`, is not an error. */
export async function print(text: string): Promise<void> {
  await tryPrint(text)
}

/** Like `print`, but resolves to false if the pipe is closed, so that the caller can stop. */
export function tryPrint(text: string): Promise<boolean> {
  const { promise, resolve, reject } = Promise.withResolvers<boolean>()
  const finish = (error?: NodeJS.ErrnoException | null): void => {
    // After a failed write, the stream still emits the error.
    if (!error) process.stdout.off('error', finish)
    if (error && error.code !== 'EPIPE') reject(new Error(`cannot write the output: ${error.message}`))
    else resolve(!error)
  }
  process.stdout.once('error', finish).write(text, finish)
  return promise
}

/** For a command that writes as it works: it finishes its work after a reader such as `head` has closed the pipe. */
export function ignoreClosedPipe(
  streams: readonly NodeJS.WriteStream[] = [process.stdout, process.stderr],
): void {
  for (const stream of streams)
    if (!stream.listeners('error').includes(throwUnlessClosed)) stream.on('error', throwUnlessClosed)
}

function throwUnlessClosed(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EPIPE') throw error
}

/** Notes go to stderr, so that they never mix with CSV or JSON. */
export function printNote(note: string): void {
  process.stderr.write(`note: ${sanitize(note)}\n`)
}
