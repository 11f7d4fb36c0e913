// Reports progress. On a terminal it rewrites one line; elsewhere it prints a new line every ten seconds.

export interface Step {
  update(detail: string): void
  end(detail?: string): void
  fail(): void
}

export interface Progress {
  begin(what: string): Step
  note(text: string): void
}

export interface ProgressTarget {
  readonly isTTY: boolean
  readonly write: (text: string) => void
  readonly now: () => number
}

const heartbeatMs = 10_000

const STDERR: ProgressTarget = {
  isTTY: process.stderr.isTTY,
  write: (text) => process.stderr.write(text),
  now: () => performance.now(),
}

export function createProgress(target = STDERR): Progress {
  return {
    begin: (what) => beginStep(target, what),
    note: (text) => {
      target.write(`${text}\n`)
    },
  }
}

export const silentProgress: Progress = {
  begin: () => ({ update: () => undefined, end: () => undefined, fail: () => undefined }),
  note: () => undefined,
}

/** Runs `work` with a progress line that shows its duration. */
export async function step<T>(
  progress: Progress,
  what: string,
  work: (line: Step) => Promise<T>,
): Promise<T> {
  const line = progress.begin(what)
  try {
    const result = await work(line)
    line.end()
    return result
  } catch (error) {
    line.fail()
    throw error
  }
}

function beginStep(target: ProgressTarget, what: string): Step {
  const startedAt = target.now()
  let printedAt = startedAt
  let latest = ''
  const line = (detail: string): string =>
    `${what}${detail === '' ? '' : `: ${detail}`} (${formatElapsed(target.now() - startedAt)})`
  const print = (): void => {
    printedAt = target.now()
    target.write(target.isTTY ? `\r\u001b[K${line(latest)}` : `${line(latest)}\n`)
  }
  const timer = setInterval(print, target.isTTY ? 1000 : heartbeatMs)
  timer.unref()
  const close = (text: string): void => {
    clearInterval(timer)
    target.write(`${target.isTTY ? '\r\u001b[K' : ''}${text}\n`)
  }
  return {
    update: (detail) => {
      latest = detail
      if (target.isTTY || target.now() - printedAt >= heartbeatMs) print()
    },
    end: (detail = 'done') => {
      close(line(detail))
    },
    fail: () => {
      close(line('FAILED'))
    },
  }
}

export function formatElapsed(ms: number): string {
  const seconds = Math.floor(ms / 1000)
  return seconds < 60
    ? `${String(seconds)} s`
    : `${String(Math.floor(seconds / 60))} min ${String(seconds % 60)} s`
}
